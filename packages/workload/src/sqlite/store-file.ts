import { type BigIntStats, lstatSync, readdirSync, readFileSync, realpathSync, statSync } from 'node:fs';
import { basename, dirname, isAbsolute, join } from 'node:path';
import { ON_WINDOWS } from '../edge/machine.ts';
import { IdunnError } from '../errors.ts';
import { EVERY_RULE, type Without } from './rules.ts';

/** Identifies a file independently of its name. */
export interface FileIdentity {
  readonly device: bigint;
  readonly inode: bigint;
}

/**
 * Checks a store's file before and after it is opened. It must be an absolute path to a regular file that has one link
 * and is not itself a mount point. SQLite's locks and side files follow the name, so a second name would be a second
 * database (I1). Throws `IdunnError`.
 */
export function inspectStoreFile(
  path: string,
  without: Without = EVERY_RULE,
  mountInfo: () => string = readMountInfo,
): FileIdentity {
  if (!without.has('no-uri') && !isAbsolute(path)) {
    throw new IdunnError('workload-store-uri', `The store path ${path} is not an absolute path`);
  }
  const status = lstatSync(path, { bigint: true, throwIfNoEntry: false });
  if (status?.isFile() !== true) {
    const problem = status === undefined ? 'does not exist' : 'is not a regular file';
    throw new IdunnError('workload-store-not-a-plain-file', `The store ${path} ${problem}`);
  }
  if (!without.has('one-link') && status.nlink !== 1n) {
    throw new IdunnError('workload-store-not-a-plain-file', `The store ${path} has ${status.nlink} links`);
  }
  if (!without.has('no-mount-point') && mountPoints(mountInfo()).has(realPath(path))) {
    throw new IdunnError('workload-store-mount-point', `The store ${path} is a mount point of its own`);
  }
  return identityOf(status);
}

/** The file that the path names now, or `null`. It makes only one system call, because it runs before every write. */
export function identityAt(path: string): FileIdentity | null {
  const status = statSync(path, { bigint: true, throwIfNoEntry: false });
  return status === undefined ? null : identityOf(status);
}

export const sameFile = (left: FileIdentity | null, right: FileIdentity | null): boolean =>
  left !== null && right !== null && left.device === right.device && left.inode === right.inode;

/** Whether this process has the file open. Also true if the system cannot list descriptors. */
export function isOpenHere(file: FileIdentity): boolean {
  if (ON_WINDOWS) return true;
  let names: readonly string[];
  try {
    names = readdirSync('/proc/self/fd');
  } catch {
    return true;
  }
  return names.some((name) => sameFile(identityAt(join('/proc/self/fd', name)), file));
}

/** The mount points of a /proc/PID/mountinfo text: its fifth field, with octal escapes undone. */
export function mountPoints(mountInfo: string): ReadonlySet<string> {
  const points = mountInfo.split('\n').map((line) => line.split(' ')[4] ?? '');
  return new Set(points.map((point) => point.replace(/\\([0-7]{3})/g, (_, octal: string) => unescapeOctal(octal))));
}

const unescapeOctal = (octal: string): string => String.fromCharCode(Number.parseInt(octal, 8));

function readMountInfo(): string {
  if (ON_WINDOWS) return '';
  try {
    return readFileSync('/proc/self/mountinfo', 'utf8');
  } catch {
    return ''; // Not Linux: nothing mounts a single file there.
  }
}

/** Resolves symbolic links in the directory only, because the store's file itself must not be a link. */
export const realPath = (path: string): string => join(realpathSync(dirname(path)), basename(path));

const identityOf = (status: BigIntStats): FileIdentity => ({ device: status.dev, inode: status.ino });
