import { type BigIntStats, lstatSync, opendirSync, readFileSync, realpathSync } from 'node:fs';
import { join } from 'node:path';
import type { StateStore } from '@idunn/config';
import { isErrno, ON_WINDOWS } from '@idunn/kernel';
import type { StoreNote } from './marker-file.ts';
import { parseMounts } from './mounts.ts';

/** How many names of a directory are recorded, to recognize it on another disk. */
const NAMES_LIMIT = 8;

interface StoreSurvey {
  readonly exists: boolean;
  /** What the marker should note about the store. It is absent while the store has no content. */
  readonly note?: StoreNote;
  /** What has happened to the content that the store had. */
  readonly lack?: string;
  /** For a directory: its mount's identity, or that it is no mount point. */
  readonly place?: string;
}

export function statusOf(path: string): BigIntStats | undefined {
  try {
    return lstatSync(path, { bigint: true, throwIfNoEntry: false });
  } catch (error) {
    if (isErrno(error, 'ENOTDIR')) return undefined;
    throw error;
  }
}

export interface SurveyedRoot {
  readonly root: string;
  readonly status: BigIntStats;
  /** Whether the notes were taken during the program's current run, or the run that lost a store. */
  readonly isInUse: boolean;
}

/**
 * Identifies a file. Inode numbers are reused at once, so the birth time is included. Without birth times Node returns
 * ctime instead. The root reveals that case, because it has always changed since its creation.
 */
export const identityOf = (status: BigIntStats, root: BigIntStats): string =>
  root.birthtimeNs === root.ctimeNs ? `${status.ino}` : `${status.ino}:${status.birthtimeNs}`;

/** Compares one store with its entry in the state's marker file. */
export function surveyStore(top: SurveyedRoot, store: StateStore, noted: StoreNote | undefined): StoreSurvey {
  const path = join(top.root, store.path);
  const status = statusOf(path);
  if (status === undefined) return { exists: false, ...(noted && { lack: `${path} is missing` }) };
  if (store.kind === 'files' && status.isDirectory()) {
    try {
      return surveyDirectory(path, status, noted?.directory);
    } catch (error) {
      // A rootless container's user may deny the daemon access. Then only the directory's existence is known.
      if (isErrno(error, 'EACCES')) return { exists: true, note: noted ?? {} };
      throw error;
    }
  }
  if (status.size === 0n) return { exists: true, ...(noted && { lack: `${path} is an empty file, and had content` }) };
  if (store.kind !== 'sqlite') return { exists: true, note: {} };
  const file = identityOf(status, top.status);
  const isReplaced = top.isInUse && (noted?.file ?? file) !== file;
  const lack = `${path} was replaced by another file while the program ran (--new-state goes on with that file)`;
  return { exists: true, note: { file }, ...(isReplaced && { lack }) };
}

/**
 * Compares a file store with its note. A program may delete its files and even recreate their directory, but it cannot
 * mount or unmount. So files count as lost only if a mount changed and all recorded names disappeared with it.
 */
function surveyDirectory(path: string, status: BigIntStats, noted: StoreNote['directory']): StoreSurvey {
  const identity = `${status.ino}:${status.birthtimeNs}`;
  const isMount = isMountPoint(path);
  const place = isMount ? `${status.dev}:${status.ino}` : 'no mount';
  const hasRecordedName = noted?.names.some((name) => statusOf(join(path, name)) !== undefined) === true;
  const isRemounted = noted !== undefined && (isMount || noted.isMount) && noted.identity !== identity;
  if (isRemounted && !hasRecordedName) {
    const change = isMount ? 'has another disk mounted on it' : 'was a mount point and is none now';
    return { exists: true, place, lack: `${path} ${change}, without the files that it had` };
  }
  // Keep the recorded names while any exists, so that a busy directory does not cause constant marker writes.
  const names = noted !== undefined && hasRecordedName ? noted.names : firstNames(path);
  return { exists: true, place, ...(names.length > 0 && { note: { directory: { identity, isMount, names } } }) };
}

function firstNames(path: string): string[] {
  const names: string[] = [];
  const directory = opendirSync(path);
  try {
    for (let entry = directory.readSync(); entry !== null && names.length < NAMES_LIMIT; entry = directory.readSync()) {
      // Skip `lost+found`, which every new file system has, and names that are not UTF-8, which cannot be looked up
      // again.
      if (entry.name !== 'lost+found' && !entry.name.includes('\uFFFD')) names.push(entry.name);
    }
  } finally {
    directory.closeSync();
  }
  return names;
}

/**
 * Whether a path is a mount point. It reads the mount table, because a bind mount has the same device number as its
 * source.
 */
function isMountPoint(path: string): boolean {
  if (ON_WINDOWS) return false;
  const real = realpathSync(path);
  return parseMounts(readFileSync('/proc/self/mountinfo', 'utf8')).some(({ point }) => point === real);
}
