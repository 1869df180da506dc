// Makes and recognises copies of single files. Only a repair writes a copy again, so backups may share it.
import { chmodSync, closeSync, constants, fsyncSync, openSync, rmSync, type Stats } from 'node:fs';
import { isDeepStrictEqual } from 'node:util';
import type { SyncPinned } from '@idunn/kernel/ownership';
import { pinSync } from '@idunn/kernel/trees';
import { type BlockWatch, copyBlocks, hasSameBytes } from '../blocks.ts';
import { applyMetadata, metadataOf, moveMicroseconds, shuffleMicroseconds } from '../metadata.ts';

export const looksAlike = (one: Stats, other: Stats): boolean =>
  (['size', 'mode', 'uid', 'gid', 'mtimeMs'] as const).every((key) => Math.floor(one[key]) === Math.floor(other[key]));

export const isSameFile = (one: Stats | undefined, other: Stats): boolean =>
  one?.ino === other.ino && one.dev === other.dev;

/** Whether `copy` is another file than `original`, with the same size, time, owner and mode. */
export const looksCopied = (original: Stats, copy: Stats | undefined): boolean =>
  copy?.isFile() === true && !isSameFile(copy, original) && looksAlike(copy, original);

export function areEqualFiles(one: string | Buffer, other: string | Buffer): boolean {
  using files = new DisposableStack();
  const open = (file: string | Buffer): number => files.adopt(openSync(file, 'r'), closeSync);
  return hasSameBytes(open(one), open(other));
}

/** Whether `copy` is another file than `original`, with the same metadata and bytes. It follows no final link. */
export function isCopyOf(original: Buffer, copy: Buffer): boolean {
  using one = pinSync(original);
  using other = pinSync(copy);
  if (one?.status.isFile() !== true || other === null || !looksCopied(one.status, other.status)) return false;
  if (!isDeepStrictEqual(metadataOf(original, one.status), metadataOf(copy, other.status))) return false;
  return areEqualFiles(one.path, other.path);
}

interface CopyOptions {
  readonly watch?: BlockWatch;
  /** The file that had the name `to` before. */
  readonly replaced?: Stats | undefined;
}

/**
 * Copies a file with its metadata to the new name `to`. That shares its blocks where the file system can. Returns false
 * if `from` is no regular file any more. A failure leaves nothing behind.
 */
export function copyFile(from: Buffer, to: Buffer, { watch, replaced }: CopyOptions = {}): boolean {
  using source = pinSync(from);
  if (source?.status.isFile() !== true) return false;
  using files = new DisposableStack();
  const original = files.adopt(openSync(source.path, constants.O_RDONLY), closeSync);
  const copy = files.adopt(openSync(to, 'wx+', 0o600), closeSync);
  try {
    copyBlocks(original, copy, watch ?? { onChunk: () => {} });
    if (replaced !== undefined) moveMicroseconds(to, replaced, source.status);
    applyMetadata(to, metadataOf(from, source.status));
    return true;
  } catch (error) {
    rmSync(to, { force: true });
    throw error;
  }
}

/** Stands in for a missing copy, so that `repairCopy` can fill it. */
export const createEmptyCopy = (file: Buffer): void => closeSync(openSync(file, 'wx', 0o600));

/** Writes the bytes of `intact` into the damaged copy `file`, so that each of its names gets them. */
export function repairCopy(file: Buffer, copy: SyncPinned, intact: string, mtimeMs: number): void {
  const metadata = metadataOf(file, copy.status);
  // Git's objects, for one, are read-only.
  chmodSync(copy.path, 0o600);
  using files = new DisposableStack();
  const target = files.adopt(openSync(copy.path, 'w+'), closeSync);
  copyBlocks(files.adopt(openSync(intact, 'r'), closeSync), target, { onChunk() {} });
  applyMetadata(file, metadata);
  // restic may have read the damaged bytes, and knows a changed file only by its time.
  shuffleMicroseconds(file, { mtimeMs });
  fsyncSync(target);
}
