import {
  chmodSync,
  constants,
  copyFileSync,
  lchownSync,
  lstatSync,
  mkdirSync,
  readlinkSync,
  rmSync,
  type Stats,
  symlinkSync,
  utimesSync,
} from 'node:fs';
import { dirname, isAbsolute, join } from 'node:path';
import { resultCodeOf } from '@idunn/kernel';
import type { SyncPinned } from '@idunn/kernel/ownership';
import { isErrno } from '../errors.ts';
import { isDatabase, stampOf } from './catch-bytes.ts';
import { copyDatabase } from './copy-database.ts';
import { type CopyOrders, ODD_NAME } from './copy-orders.ts';
import { damageOf } from './damage.ts';
import { beside, pinSource, type SourceFile, sourceAt } from './source-file.ts';
import { about, walk } from './walk.ts';

/** A file that changes while it is copied is copied so often at most. */
const ATTEMPTS = 3;
const BESIDE_DATABASE = /^(.+)-(?:wal|shm|journal)$/s;

/** Bytes of all files below a directory; stops counting past `limitBytes`. Nothing is followed out of it. */
export function sizeOfTree(top: SyncPinned, limitBytes: number): number {
  let bytes = 0;
  for (const { status } of walk(top)) {
    if (status.isFile()) bytes += status.size;
    if (bytes > limitBytes) break;
  }
  return bytes;
}

/**
 * Copies a directory as it is just then, while its program may write: a file that goes meanwhile is left out, and a
 * SQLite database is copied at one moment. Sockets, fifos and devices are left out. So are links that lead outside,
 * unless the copy is to be kept. `onFlaw` hears of each file that is not copied faithfully.
 */
export async function copyTree(
  top: SyncPinned,
  to: string,
  orders: CopyOrders,
  onFlaw: (path: string, flaw: string) => void,
): Promise<void> {
  const { limitBytes, isKept = false } = orders;
  const modes: (readonly [path: string, mode: number])[] = [];
  let left = limitBytes;
  for (const { name, path, status } of walk(top, (odd) => onFlaw(odd, ODD_NAME))) {
    const target = join(to, path);
    left -= status.isFile() ? status.size : 0;
    if (left < 0) throw new Error(`${readlinkSync(top.path)} grew over the limit while it was copied`);
    try {
      if (status.isDirectory()) {
        mkdirSync(target, { mode: status.mode | 0o700 });
        modes.push([target, status.mode]);
      } else if (status.isSymbolicLink()) {
        const aim = readlinkSync(name);
        if (isKept || staysInside(aim, path)) symlinkSync(aim, target);
      } else if (status.isFile()) {
        const flaw = await copyFile(sourceAt(name, orders), target, status.mode, isKept);
        if (flaw !== null) onFlaw(path, flaw);
      }
      ownLike(status, target);
    } catch (error) {
      if (!isErrno(error, 'ENOENT')) throw about(join(readlinkSync(top.path), path), error);
    }
  }
  for (const [path, mode] of modes.toReversed()) chmodSync(path, mode);
}

/** As root, a copy belongs to whom the original does: the program may become that user. */
export function ownLike({ uid, gid }: Stats, copy: string): void {
  if (process.geteuid?.() === 0) lchownSync(copy, uid, gid);
}

function staysInside(aim: string, path: string): boolean {
  const leads = join(dirname(path), aim);
  return !isAbsolute(aim) && leads !== '..' && !leads.startsWith('../');
}

/**
 * A database together with what lies beside it; by its bytes where SQLite cannot read it, as one that is encrypted.
 * Answers the flaw of the copy, if it has one.
 */
async function copyFile(file: SourceFile, target: string, mode: number, checks: boolean): Promise<string | null> {
  const name = BESIDE_DATABASE.exec(file.name)?.[1];
  if (
    name !== undefined &&
    lstatSync(name, { throwIfNoEntry: false })?.isFile() === true &&
    isDatabase({ ...file, name })
  )
    return null;
  if (!isDatabase(file)) return copySettled(file, target) ? null : 'kept changing while it was copied';
  // A link of such a name may have been copied a moment ago, and would be written through.
  for (const ending of ['-wal', '-journal']) rmSync(`${target}${ending}`, { force: true });
  try {
    await copyDatabase(file, target);
    const damage = checks ? damageOf(target) : null;
    chmodSync(target, mode);
    return damage === null ? null : `is a damaged database: ${damage}`;
  } catch (unreadable) {
    if (resultCodeOf(unreadable) === null) throw unreadable;
    for (const ending of ['', '-wal', '-journal']) {
      rmSync(`${target}${ending}`, { force: true });
      copyBytes(beside(file, ending), `${target}${ending}`);
    }
    return 'is copied by its bytes: SQLite cannot read it';
  }
}

/** False if the file changed during every attempt. The last copy stays: of a log that only grows, it is a prefix. */
function copySettled(file: SourceFile, target: string): boolean {
  for (let attempt = 1; ; attempt++) {
    const before = stampOf(file);
    copyBytes(file, target);
    if (stampOf(file) === before) return true;
    if (attempt === ATTEMPTS) return false;
    rmSync(target, { force: true });
  }
}

function copyBytes(file: SourceFile, target: string): void {
  using pinned = pinSource(file);
  if (pinned === null) return;
  copyFileSync(pinned.path, target, constants.COPYFILE_EXCL | constants.COPYFILE_FICLONE);
  utimesSync(target, pinned.status.atime, pinned.status.mtime);
}
