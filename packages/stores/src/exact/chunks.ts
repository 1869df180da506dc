import { closeSync, openSync, readSync } from 'node:fs';
import { CHUNK_BYTES } from '../backups/parts/deltas/format.ts';

const chunkBuffer = Buffer.allocUnsafe(CHUNK_BYTES);

/** Reads a file in chunks that begin at a block's start. Each chunk is valid only until the next is read. */
export function* chunksOf(file: Buffer): Generator<Buffer> {
  using files = new DisposableStack();
  const source = files.adopt(openSync(file, 'r'), closeSync);
  for (let length = readSync(source, chunkBuffer); length > 0; length = readSync(source, chunkBuffer))
    yield chunkBuffer.subarray(0, length);
}
