import { closeSync, ftruncateSync, openSync, readSync, type Stats, writeSync } from 'node:fs';

const BLOCK_BYTES = 4_096;
const READ_BYTES = 1_048_576;
const ZEROS = Buffer.alloc(BLOCK_BYTES);
/**
 * Holes are read and packed as zeros. A file with more holes than this counts at its full size, because packing it
 * would take too long.
 */
const HOLES_LIMIT_BYTES = 2 ** 40;

const holeBytes = ({ size, blocks }: Stats): number => size - blocks * 512;

export const isSparse = (status: Stats): boolean => holeBytes(status) >= BLOCK_BYTES;

/** The bytes that a copy of a file needs on a disk. */
export const roomOf = (status: Stats): number =>
  isSparse(status) && holeBytes(status) <= HOLES_LIMIT_BYTES ? status.blocks * 512 : status.size;

/** How many of these block-aligned bytes would become holes. */
export function holesIn(bytes: Uint8Array): number {
  let holes = 0;
  for (let offset = 0; offset + BLOCK_BYTES <= bytes.length; offset += BLOCK_BYTES) {
    if (ZEROS.compare(bytes, offset, offset + BLOCK_BYTES) === 0) holes += BLOCK_BYTES;
  }
  return holes;
}

/** Writes into a new file, and leaves a hole for each block of zeros. The caller sets the file's length. */
export function writeSparse(descriptor: number, bytes: Uint8Array, position: number): void {
  let written = 0;
  const writeUpTo = (end: number): void => {
    while (written < end) written += writeSync(descriptor, bytes, written, end - written, position + written);
  };
  for (let offset = 0; offset < bytes.length;) {
    const end = Math.min(bytes.length, offset + BLOCK_BYTES - ((position + offset) % BLOCK_BYTES));
    if (ZEROS.compare(bytes, offset, end, 0, end - offset) === 0) {
      writeUpTo(offset);
      written = end;
    }
    offset = end;
  }
  writeUpTo(bytes.length);
}

/** Copies a file into a new one, with its holes. */
export function copySparse(from: string, to: string): void {
  using descriptors = new DisposableStack();
  const source = descriptors.adopt(openSync(from, 'r'), closeSync);
  const target = descriptors.adopt(openSync(to, 'wx', 0o600), closeSync);
  const bytes = Buffer.allocUnsafe(READ_BYTES);
  let position = 0;
  for (let read = readSync(source, bytes); read > 0; read = readSync(source, bytes)) {
    writeSparse(target, bytes.subarray(0, read), position);
    position += read;
  }
  ftruncateSync(target, position);
}
