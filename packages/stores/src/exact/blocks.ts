// Makes the bytes of one open file equal to another's, and writes as little as it can.
import { fstatSync, ftruncateSync, readSync, writeSync } from 'node:fs';
import { isSparse } from '../copy/sparse.ts';
import { extentsOf, movedRanges } from './extents.ts';
import { systemCalls } from './system-calls.ts';
import type { ByteRange } from './written.ts';

const BLOCK_BYTES = 4_096;
/** How much is compared at once. It is small enough for both buffers to stay in the processor's cache. */
const CHUNK_BYTES = 262_144;
/** See ioctl_ficlonerange(2), lseek(2) and fallocate(2). */
const FICLONERANGE = 0x4020_940dn;
const SEEK_DATA = 3;
const SEEK_HOLE = 4;
const PUNCH_HOLE = 3;
const sourceBuffer = Buffer.allocUnsafe(CHUNK_BYTES);
const targetBuffer = Buffer.allocUnsafe(CHUNK_BYTES);
const ZEROS = Buffer.alloc(BLOCK_BYTES);

export interface BlockWatch {
  /** Called for each chunk, before any of it is written. It may throw to end the copy. */
  onChunk(readBytes: number, growsBytes: number): void;
}

/**
 * Shares the blocks if the file system can. Otherwise compares the files, and writes the blocks that differ. Adds the
 * ranges that may have changed to `written`.
 */
export function copyBlocks(source: number, target: number, watch: BlockWatch, written?: ByteRange[]): void {
  const status = fstatSync(source);
  const oldSize = fstatSync(target).size;
  const { size } = status;
  if (oldSize !== size) ftruncateSync(target, size);
  if (oldSize !== size) written?.push([Math.min(oldSize, size), Math.max(oldSize, size)]);
  if (size === 0 || cloneFile(source, target, written)) return;

  const hasHoles = isSparse(status);
  for (let position = 0; position < size;) {
    // Skip a range only if it is a hole in both files.
    if (hasHoles) position = Math.min(nextData(source, position, size), nextData(target, position, size));
    const length =
      position < size ? readSync(source, sourceBuffer, 0, Math.min(CHUNK_BYTES, size - position), position) : 0;
    // A file that shrinks meanwhile has a new ctime, and the next pass copies it again.
    if (length === 0) return;

    watch.onChunk(length, position < oldSize ? 0 : length);
    if (position >= oldSize && !hasHoles) write(target, 0, length, position);
    else {
      targetBuffer.fill(0, readSync(target, targetBuffer, 0, length, position), length);
      if (sourceBuffer.compare(targetBuffer, 0, length, 0, length) !== 0) {
        written?.push([position, position + length]);
        writeDiffering(target, length, position, hasHoles);
      }
    }
    position += length;
  }
}

export function hasSameBytes(one: number, other: number): boolean {
  for (let position = 0; ; position += CHUNK_BYTES) {
    const length = readSync(one, sourceBuffer, 0, CHUNK_BYTES, position);
    if (readSync(other, targetBuffer, 0, CHUNK_BYTES, position) !== length) return false;
    if (sourceBuffer.compare(targetBuffer, 0, length, 0, length) !== 0) return false;
    if (length < CHUNK_BYTES) return true;
  }
}

/** Makes `target` a clone of `source`. Returns false if the file system cannot. */
export function shareBlocks(source: number, target: number): boolean {
  const wholeFile = BigUint64Array.of(BigInt(source), 0n, 0n, 0n);
  return systemCalls()?.ioctl(target, FICLONERANGE, new Uint8Array(wholeFile.buffer)) === 0;
}

/** The kernel locks both files for a clone. So a block that has kept its address has kept its bytes. */
function cloneFile(source: number, target: number, written: ByteRange[] | undefined): boolean {
  if (written === undefined) return shareBlocks(source, target);
  const before = extentsOf(target);
  if (!shareBlocks(source, target)) return false;
  const after = extentsOf(target);
  const moved = before === null || after === null ? null : movedRanges(before, after);
  for (const range of moved ?? [[0, Number.MAX_SAFE_INTEGER] as const]) written.push(range);
  return true;
}

/** Where the next block with data begins; `size` if only a hole is left. */
export function nextData(file: number, position: number, size: number): number {
  const calls = systemCalls();
  if (calls === null) return position;
  const dataOffset = Number(calls.lseek(file, BigInt(position), SEEK_DATA));
  if (dataOffset >= 0) return dataOffset;
  // SEEK_DATA also fails on a file system that cannot report holes. So skip the rest only if SEEK_HOLE confirms one.
  return Number(calls.lseek(file, BigInt(position), SEEK_HOLE)) === position ? size : position;
}

/** Writes the blocks of a chunk that differ, and joins adjacent ones into one write. */
function writeDiffering(target: number, length: number, position: number, hasHoles: boolean): void {
  let from = 0;
  for (let offset = 0; offset < length; offset += BLOCK_BYTES) {
    const end = Math.min(length, offset + BLOCK_BYTES);
    const isSame = sourceBuffer.compare(targetBuffer, offset, end, offset, end) === 0;
    const isHole = !isSame && hasHoles && sourceBuffer.compare(ZEROS, 0, end - offset, offset, end) === 0;
    if (isSame || (isHole && punchHole(target, position + offset, end - offset))) {
      write(target, from, offset, position);
      from = end;
    }
  }
  write(target, from, length, position);
}

export const punchHole = (file: number, position: number, length: number): boolean =>
  systemCalls()?.fallocate(file, PUNCH_HOLE, BigInt(position), BigInt(length)) === 0;

function write(target: number, from: number, end: number, position: number): void {
  for (let offset = from; offset < end;)
    offset += writeSync(target, sourceBuffer, offset, end - offset, position + offset);
}
