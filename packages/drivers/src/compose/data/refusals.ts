import { dirname } from 'node:path';
import { type Outcome, refusal, refused } from '@idunn/kernel';
import type { CopierAnswer } from './orders.ts';

const MORE_ROOM = 'Free space on that disk or enlarge it, and try again. idunn doctor --disk shows what can be freed.';
const megabytes = (bytes: number): string => `${Math.ceil(bytes / 1e6)} MB`;

export function notCopied({ target, to }: { target: string; to: string }, answer: CopierAnswer): Outcome<never> {
  if (answer.kind !== 'no-space') {
    const because = answer.kind === 'failed' ? answer.because : 'the copier gave another answer';
    return refused(refusal('backup-failed', `The data of ${target} could not be copied: ${because}.`));
  }
  const needs = answer.neededBytes === null ? 'more room' : megabytes(answer.neededBytes);
  const free = megabytes(answer.freeBytes);
  const reason = `A copy of the data of ${target} needs ${needs} in ${dirname(to)}; ${free} are free.`;
  return refused(refusal('backup-no-space', reason, { remedy: MORE_ROOM }));
}
