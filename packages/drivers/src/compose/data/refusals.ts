import { dirname } from 'node:path';
import { megabytes, type Outcome, type Refusal, refusal, refused } from '@idunn/kernel';
import type { LargeFolder } from '@idunn/release';
import type { CopierAnswer } from './orders.ts';

const MORE_ROOM = 'Free space on that disk or enlarge it, and try again. idunn doctor --disk shows what can be freed.';
export const ROOM_OR_OFFSITE =
  'Enlarge the disk, or set backup_root under [state] to another one. ' +
  'idunn offsite init sets up real backups elsewhere.';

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

/** Says why a large folder needs room at all, and how the operator can have it linked. */
export function withCopiedFolders(why: Refusal, folders: readonly LargeFolder[]): Refusal {
  const folder = folders.find(({ heldAs, isOftenEdited }) => heldAs === 'copy' && isOftenEdited);
  if (folder === undefined) return why;
  const { name, edited } = folder;
  const reason = `${why.reason} ${name} needs a copy, because files in it are changed in place, such as ${edited[0]}.`;
  const waiver =
    `Or add folders.${JSON.stringify(name)} = "link" under [state] in the binding. ` +
    'An undo then brings back its deleted files, but not the old content of those that are changed in place.';
  return { ...why, reason, remedy: `${why.remedy} ${waiver}` };
}
