// Writes and reads one layer of a block file.
import { closeSync, openSync, readSync } from 'node:fs';
import type { FileHandle } from 'node:fs/promises';
import { join } from 'node:path';
import { pipeline as chain } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { createGunzip, createGzip } from 'node:zlib';
import { digestBytes } from '@idunn/kernel';
import { fileChunks } from '@idunn/kernel/helper';
import { ByteReader } from './byte-reader.ts';
import { blockDigests, isSameDigest, readRange } from './digests.ts';
import { BLOCK_BYTES, CHUNK_BYTES, type Layer, NUMBER_BYTES, numberAt, ROW_BYTES, rowsIn } from './format.ts';

const GZIP = { level: 1, chunkSize: 131_072 };

/** Throws if the table is missing or damaged. */
export function readTable(directory: string, { name, offset, blocks, tableDigest }: Layer): Buffer {
  const table = readRange(join(directory, name), offset, blocks * ROW_BYTES);
  if (digestBytes(table) !== tableDigest) throw new Error('a table of its blocks has another digest');
  return table;
}

/** The blocks of a layer, in the order of its table. The block file is open only from the first read on. */
export async function* layerBlocks(directory: string, layer: Layer): AsyncGenerator<Uint8Array> {
  const start = layer.offset + layer.blocks * ROW_BYTES;
  const packed = fileChunks(join(directory, layer.name), { start, end: start + layer.packedBytes - 1 });
  // The callback ignores an error, because the reader receives it.
  yield* chain(packed, createGunzip({ chunkSize: 65_536 }), () => {});
}

/** Where new layers go: a block file that is open for appending. */
export interface OpenBlockFile {
  readonly directory: string;
  readonly name: string;
  readonly handle: FileHandle;
}

/** Appends the blocks of `source` that the table names, and reads them back. `size` is that of the source. */
export async function appendLayer(
  { directory, name, handle }: OpenBlockFile,
  source: { readonly file: Buffer; readonly size: number },
  table: Buffer,
): Promise<Layer> {
  const offset = (await handle.stat()).size;
  await handle.appendFile(table);
  await pipeline(blocksOf(source.file, table), createGzip(GZIP), (chunks: AsyncIterable<Uint8Array>) =>
    handle.appendFile(chunks),
  );
  const packedBytes = (await handle.stat()).size - offset - table.length;
  const layer = { name, offset, blocks: rowsIn(table), packedBytes, tableDigest: digestBytes(table) };
  await checkLayer(directory, layer, source.size);
  return layer;
}

function* blocksOf(file: Buffer, table: Buffer): Generator<Buffer> {
  using files = new DisposableStack();
  const source = files.adopt(openSync(file, 'r'), closeSync);
  for (let row = 0; row < rowsIn(table);) {
    const chunk = Buffer.alloc(Math.min(CHUNK_BYTES, (rowsIn(table) - row) * BLOCK_BYTES));
    for (let offset = 0; offset < chunk.length; offset += BLOCK_BYTES)
      readSync(source, chunk, offset, BLOCK_BYTES, numberAt(table, row++) * BLOCK_BYTES);
    yield chunk;
  }
}

async function checkLayer(directory: string, layer: Layer, size: number): Promise<void> {
  const table = readTable(directory, layer);
  await using blocks = new ByteReader(layerBlocks(directory, layer));
  const block = Buffer.alloc(BLOCK_BYTES);
  for (let row = 0; row < layer.blocks; row++) {
    const isWhole = (await blocks.fill(block)) === BLOCK_BYTES;
    const digest = blockDigests(block.subarray(0, size - numberAt(table, row) * BLOCK_BYTES));
    if (!isWhole || !isSameDigest(digest, 0, table, row * ROW_BYTES + NUMBER_BYTES))
      throw new Error('a file changed while it was packed');
  }
}
