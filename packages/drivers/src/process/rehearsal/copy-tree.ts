import {
  chmodSync,
  constants,
  copyFileSync,
  lchownSync,
  lstatSync,
  mkdirSync,
  readdirSync,
  readlinkSync,
  rmSync,
  type Stats,
  symlinkSync,
} from 'node:fs';
import { dirname, isAbsolute, join } from 'node:path';
import { resultCodeOf } from '@idunn/kernel';
import { pinSync, type SyncPinned } from '@idunn/kernel/ownership';
import { isErrno } from '../../errors.ts';
import { isDatabase } from './catch-bytes.ts';
import { copyDatabase } from './copy-database.ts';
import type { CopyOrders } from './copy-orders.ts';
import { beside, pinSource, type SourceFile } from './source-file.ts';

/** Entries of one `files` store. */
const ENTRIES_LIMIT = 1_000_000;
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
 * SQLite database is copied at one moment. Links are copied as links where they stay inside, and left out elsewhere, as
 * are sockets, fifos and devices.
 */
export async function copyTree(top: SyncPinned, to: string, { limitBytes, as }: CopyOrders): Promise<void> {
  const modes: (readonly [path: string, mode: number])[] = [];
  let left = limitBytes;
  for (const { name, path, status } of walk(top)) {
    const target = join(to, path);
    left -= status.isFile() ? status.size : 0;
    if (left < 0) throw new Error(`${readlinkSync(top.path)} grew over the limit while it was copied`);
    try {
      if (status.isDirectory()) {
        mkdirSync(target, { mode: status.mode | 0o700 });
        modes.push([target, status.mode]);
      } else if (status.isSymbolicLink()) copyLink(readlinkSync(name), path, target);
      else if (status.isFile()) await copyFile({ name, isForeign: as === 'root' }, target, status.mode);
      ownLike(status, target);
    } catch (error) {
      if (!isErrno(error, 'ENOENT')) throw error;
    }
  }
  for (const [path, mode] of modes.toReversed()) chmodSync(path, mode);
}

/** As root, a copy belongs to whom the original does: the program may become that user. */
export function ownLike({ uid, gid }: Stats, copy: string): void {
  if (process.geteuid?.() === 0) lchownSync(copy, uid, gid);
}

function copyLink(aim: string, path: string, target: string): void {
  const leads = join(dirname(path), aim);
  if (!isAbsolute(aim) && leads !== '..' && !leads.startsWith('../')) symlinkSync(aim, target);
}

/** A database together with what lies beside it; by its bytes where SQLite cannot read it, as one that is encrypted. */
async function copyFile(file: SourceFile, target: string, mode: number): Promise<void> {
  const name = BESIDE_DATABASE.exec(file.name)?.[1];
  if (
    name !== undefined &&
    lstatSync(name, { throwIfNoEntry: false })?.isFile() === true &&
    isDatabase({ ...file, name })
  )
    return;
  if (!isDatabase(file)) return copyBytes(file, target);
  // A link of such a name may have been copied a moment ago, and would be written through.
  for (const ending of ['-wal', '-journal']) rmSync(`${target}${ending}`, { force: true });
  try {
    await copyDatabase(file, target);
    chmodSync(target, mode);
  } catch (unreadable) {
    if (resultCodeOf(unreadable) === null) throw unreadable;
    for (const ending of ['', '-wal', '-journal']) {
      rmSync(`${target}${ending}`, { force: true });
      copyBytes(beside(file, ending), `${target}${ending}`);
    }
  }
}

function copyBytes(file: SourceFile, target: string): void {
  using pinned = pinSource(file);
  if (pinned !== null) copyFileSync(pinned.path, target, constants.COPYFILE_EXCL | constants.COPYFILE_FICLONE);
}

interface Entry {
  /** Below its pinned directory, until the walk goes on. */
  readonly name: string;
  /** From the top. */
  readonly path: string;
  readonly status: Stats;
}

/** Every entry, parents first. A directory is read through its own descriptor, so no link takes its place. */
function* walk(top: SyncPinned): Generator<Entry> {
  let entries = 0;
  function* below(directory: SyncPinned, above: string): Generator<Entry> {
    for (const own of readdirSync(directory.path)) {
      entries += 1;
      if (entries > ENTRIES_LIMIT) throw new Error(`${readlinkSync(top.path)} has more than ${ENTRIES_LIMIT} entries`);
      const [name, path] = [`${directory.path}/${own}`, join(above, own)];
      using entry = pinSync(name);
      if (entry === null) continue;
      yield { name, path, status: entry.status };
      if (entry.status.isDirectory()) yield* below(entry, path);
    }
  }
  yield { name: top.path, path: '.', status: top.status };
  yield* below(top, '.');
}
