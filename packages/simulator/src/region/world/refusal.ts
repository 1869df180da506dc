import { type Outcome, refusal, refused } from '@idunn/kernel';

/** The refusal of a fake. The region's engines do not tell refusals apart by their code. */
export const no = (reason: string): Outcome<never> => refused(refusal('bucket-unreachable', reason));
