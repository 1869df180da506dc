// The digests of a file's blocks. Those of a shared part lie beside it, so that nobody unpacks it to find a change.
import { hash } from 'node:crypto';
import { closeSync, openSync, readSync } from 'node:fs';
import { BLOCK_BYTES, blocksIn, DIGEST_BYTES } from './format.ts';

export const DIGESTS_ENDING = '.digests';

/** The digests of the blocks in `bytes`, which must begin at a block's start. */
export function blockDigests(bytes: Uint8Array): Buffer {
  const digests = Buffer.allocUnsafe(blocksIn(bytes.length) * DIGEST_BYTES);
  for (let block = 0; block * BLOCK_BYTES < bytes.length; block++) {
    // A string costs less to make than a buffer.
    const digest = hash('sha256', bytes.subarray(block * BLOCK_BYTES, (block + 1) * BLOCK_BYTES), 'binary');
    digests.write(digest, block * DIGEST_BYTES, DIGEST_BYTES, 'binary');
  }
  return digests;
}

/** Whether the digests at two byte offsets are equal. False if `other` ends before its offset. */
export const isSameDigest = (one: Buffer, offset: number, other: Buffer, otherOffset: number): boolean =>
  otherOffset < other.length &&
  one.compare(other, otherOffset, otherOffset + DIGEST_BYTES, offset, offset + DIGEST_BYTES) === 0;

/** Reads a range of a file. What lies beyond the file's end is zeros, so the caller must verify the result. */
export function readRange(file: string, offset: number, length: number): Buffer {
  using files = new DisposableStack();
  const bytes = Buffer.alloc(length);
  readSync(files.adopt(openSync(file, 'r'), closeSync), bytes, 0, length, offset);
  return bytes;
}
