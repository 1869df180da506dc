import { chmodSync, constants, copyFileSync, lchownSync, lutimesSync, rmSync, type Stats } from 'node:fs';
import { isDatabase, pinSource, type SourceFile } from '@idunn/kernel/state-files';
import { stampOf } from './catch-bytes.ts';
import { copySparse, isSparse } from './sparse.ts';

/** The limit on attempts to copy a file that keeps changing. */
const ATTEMPTS = 3;

/**
 * Copies a file until it stays unchanged during one copy. `changing`: the file changed during every attempt, and the
 * last copy is kept (for an append-only log, a prefix). `database`: nothing is copied. An encrypted database is
 * recognizable only while its program has it open.
 */
export function copySettled(file: SourceFile, target: string): 'settled' | 'changing' | 'database' {
  for (let attempt = 1; !isDatabase(file); attempt++) {
    const before = stampOf(file);
    copyBytes(file, target);
    const isOpened = isDatabase(file);
    if (!isOpened && stampOf(file) === before) return 'settled';
    if (!isOpened && attempt === ATTEMPTS) return 'changing';
    rmSync(target, { force: true });
    if (isOpened) break;
  }
  return 'database';
}

/** Copies a file's bytes. Does nothing if the file has gone. */
export function copyBytes(file: SourceFile, target: string): void {
  using pinned = pinSource(file);
  if (pinned === null) return;
  if (isSparse(pinned.status)) copySparse(pinned.path, target);
  else copyFileSync(pinned.path, target, constants.COPYFILE_EXCL | constants.COPYFILE_FICLONE);
  makeLike(pinned.status, target);
}

/** Gives a copy the owner, mode and times of its original. */
export function makeLike(status: Stats, copy: string): void {
  ownLike(status, copy);
  if (!status.isSymbolicLink()) chmodSync(copy, keptMode(status.mode, status.isDirectory()));
  lutimesSync(copy, status.atime, status.mtime);
}

/** Drops setuid and setgid from files, because after a restore they may belong to another user or to root. */
export const keptMode = (mode: number, isDirectory: boolean): number => mode & (isDirectory ? 0o3777 : 0o777);

/** As root, gives the copy the original's owner, because the program may switch to that user. */
export function ownLike({ uid, gid }: Stats, copy: string): void {
  if (process.geteuid?.() === 0) lchownSync(copy, uid, gid);
}
