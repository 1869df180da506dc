// Finds damage in the copy of a file by its digest, and repairs it from the live file if that is still the same.
import { createHash } from 'node:crypto';
import { join } from 'node:path';
import { PROJECT_STORE } from '@idunn/config';
import { asking, consentTo, isErrno, type Question, type Refusal, refusal, unanswered } from '@idunn/kernel';
import { pinSync } from '@idunn/kernel/trees';
import { PROJECT_NAMES } from '../../backups/paths/names.ts';
import { chunksOf } from '../chunks.ts';
import { statusOf } from '../entries.ts';
import type { RawPath } from '../names.ts';
import { pinBelow } from '../walk.ts';
import { nameFiles } from './edited.ts';
import type { LinkedFile } from './linked-file.ts';
import { createEmptyCopy, repairCopy } from './own-file.ts';

/** Enough to find damage. A list has one digest for each file, so they should be short. */
const DIGEST_CHARACTERS = 22;
/** With more damaged files than this, a restore asks one question about all of them. */
const QUESTIONS_LIMIT = 50;

export type CopyState = 'intact' | 'repaired' | 'damaged';

export function digestOfFile(file: Buffer): string {
  const hash = createHash('sha256');
  for (const chunk of chunksOf(file)) hash.update(chunk);
  return hash.digest('base64url').slice(0, DIGEST_CHARACTERS);
}

function hasDigest(file: string, digest: string): boolean {
  try {
    return digestOfFile(Buffer.from(file)) === digest;
  } catch (error) {
    if (isErrno(error, 'EIO')) return false;
    throw error;
  }
}

/**
 * Reads all of a copy, whose original lay at `path` of the data in `stateRoot`. A repair writes into the copy itself,
 * so that the snapshot and every backup get it. A file without a digest counts as intact if it is there.
 */
export function checkCopy(
  file: Buffer,
  { size, mtimeMs, digest }: LinkedFile,
  stateRoot: string,
  path: RawPath,
): CopyState {
  if (digest === undefined) return statusOf(file) === undefined ? 'damaged' : 'intact';
  using copy = pinSync(file);
  if (copy?.status.isFile() === false) return 'damaged';
  if (copy !== null && hasDigest(copy.path, digest)) return 'intact';
  using live = pinBelow(stateRoot, join(PROJECT_STORE.path, path));
  if (live?.status.isFile() !== true || live.status.size !== size || !hasDigest(live.path, digest)) return 'damaged';

  if (copy === null) createEmptyCopy(file);
  using target = pinSync(file);
  if (target?.status.isFile() !== true) return 'damaged';
  repairCopy(file, target, live.path, mtimeMs);
  // The app may have written to the live file meanwhile.
  return hasDigest(target.path, digest) ? 'repaired' : 'damaged';
}

/** `paths` are as an archive has them. */
export function damageWarnings({ repaired, damaged }: Record<'repaired' | 'damaged', readonly string[]>): string[] {
  return [
    ...(repaired.length === 0
      ? []
      : [`Files of this backup were damaged, and are copied afresh: ${nameFiles(repaired)}. Check the disk.`]),
    ...(damaged.length === 0 ? [] : [`Files of this backup are damaged or missing: ${nameFiles(damaged)}.`]),
  ];
}

/**
 * Refuses a backup with damaged files. Every local backup may have the same damage, and one bad upload must not keep
 * all other data from its restore. So a restore, which passes its consents as `accept`, gets a question for each file.
 */
export function whyDamaged(file: string, paths: readonly string[], accept: readonly string[] | null): Refusal | null {
  if (paths.length === 0) return null;
  const otherwise = 'The live data has no intact version either. Look for one in an off-site backup.';
  const reason = `${file} has damaged or missing files: ${nameFiles(paths)}.`;
  if (accept === null) return refusal('backup-damaged', reason, { remedy: otherwise });
  const ofAll = { consent: consentTo('loss', `${paths.length}-files`), danger: `${reason} They would be restored so.` };
  const open = unanswered(paths.length > QUESTIONS_LIMIT ? [ofAll] : paths.map(questionOn), accept);
  return open.length === 0 ? null : asking('backup-damaged', open, { otherwise });
}

function questionOn(path: string): Question {
  const name = PROJECT_NAMES.nameOf(path);
  const danger = `${name} is damaged or missing in the backup, and would be so after the restore.`;
  return { consent: consentTo('loss', name), danger };
}
