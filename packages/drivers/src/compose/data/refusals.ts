import { dirname } from 'node:path';
import { freeBytesAtSync, type Outcome, type Refusal, refusal, refused } from '@idunn/kernel';
import type { CopierAnswer } from './orders.ts';
import { mayShareBlocks, SPARE_BYTES } from './room.ts';

const MORE_ROOM = 'Free space on that disk or enlarge it, and try again. docker builder prune often frees a lot.';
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

/**
 * Refuses if one of these directories lacks room for an undo, which copies the snapshot beside the data it replaces.
 */
export function whyNoRoomForUndo(directories: readonly string[], roomBytes: number): Refusal | null {
  const tight = directories.find((directory) => freeBytesAtSync(directory) < roomBytes + SPARE_BYTES);
  if (tight === undefined || mayShareBlocks(directories)) return null;
  const [needed, free] = [roomBytes + SPARE_BYTES, freeBytesAtSync(tight)].map(megabytes);
  const reason = `An undo needs ${needed} in ${tight}; ${free} are free.`;
  return refusal('backup-no-space', reason, { remedy: MORE_ROOM });
}
