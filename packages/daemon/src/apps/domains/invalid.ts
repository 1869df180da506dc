import { type Outcome, refusal, refused } from '@idunn/kernel';

export const invalid = (reason: string, remedy: string): Outcome<never> =>
  refused(refusal('request-invalid', reason, { remedy }));
