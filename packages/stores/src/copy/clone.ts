import { closeSync, constants, copyFileSync, openSync, rmSync } from 'node:fs';
import { ON_WINDOWS } from '@idunn/kernel';
import { libc } from '@idunn/kernel/ownership';
import { beside, bytesAt, pinSource, type SourceFile } from '@idunn/kernel/state-files';
import { LOG_HEAD_BYTES } from './catch-bytes.ts';

/** See ioctl_ficlonerange(2). Node's own clone closes the source, which would release SQLite's locks on it. */
const FICLONERANGE = 0x4020_940dn;
/**
 * How much of a file is cloned as a test. It is a multiple of every block size. A smaller file is quick to copy anyway.
 */
const SAMPLE_BYTES = 65_536n;
const WHOLE_FILE = 0n;

/** Whether a copy at `to` can share the file's blocks. Call it before SQLite opens the file. */
export function sharesBlocks(from: SourceFile, to: string): boolean {
  using file = ON_WINDOWS ? null : pinSource(from);
  if (file === null || file.status.size < SAMPLE_BYTES) return false;
  const source = openSync(file.path, 'r');
  try {
    return clone(source, to, SAMPLE_BYTES);
  } finally {
    closeSync(source);
    rmSync(to, { force: true });
  }
}

/**
 * Clones a WAL database, then copies its log. The caller holds a read transaction, so every page that a checkpoint
 * writes meanwhile stays in the log. The log can then restart only once, and only if the database needs none of it.
 * Returns false if the file system refuses, as ZFS does for blocks that it has not written yet.
 */
export function cloneLogged(from: SourceFile, to: string): boolean {
  using file = pinSource(from);
  // The descriptor stays open until this process is killed.
  if (file === null || !clone(openSync(file.path, 'r'), to, WHOLE_FILE)) return false;
  const log = beside(from, '-wal');
  const head = (): string | undefined => bytesAt(log, LOG_HEAD_BYTES)?.toString('hex');
  for (let before: string | undefined; before !== head();) {
    before = head();
    using pinned = pinSource(log);
    if (pinned !== null) copyFileSync(pinned.path, `${to}-wal`, constants.COPYFILE_FICLONE);
  }
  return true;
}

function clone(source: number, to: string, bytes: bigint): boolean {
  const target = openSync(to, 'wx', 0o600);
  try {
    const range = BigUint64Array.of(BigInt(source), 0n, bytes, 0n);
    return libc()?.ioctl(target, FICLONERANGE, new Uint16Array(range.buffer)) === 0;
  } finally {
    closeSync(target);
  }
}
