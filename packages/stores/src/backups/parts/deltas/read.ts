// Applies a backup's deltas to their bases while the parts are read, one chunk at a time.
import { createHash } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { digestBytes, messageOf } from '@idunn/kernel';
import type { ArchiveSink } from '../../read-tar.ts';
import { PART_LIST, type PartList } from '../layout.ts';
import { breakSeal } from '../shared.ts';
import { ByteReader } from './byte-reader.ts';
import { blockDigests } from './digests.ts';
import { BLOCK_BYTES, CHUNK_BYTES, DELTA_LIST, type Delta, deltaListSchema, type Layer, numberAt } from './format.ts';
import { layerBlocks, readTable } from './layer.ts';

type Receiver = ArchiveSink['entry'];

export interface BackupDeltas {
  /** Returns a receiver of a part's entries, which gives `receiver` each file as the backup has it. */
  applyBefore(receiver: Receiver, without: ReadonlySet<string>): Receiver;
  /** Throws unless every delta has met its base. */
  checkApplied(): void;
}

export async function readDeltas(directory: string, parts: PartList): Promise<BackupDeltas> {
  const waiting = new Map((await deltasIn(directory, parts)).map((delta) => [delta.path, delta]));
  return {
    applyBefore: (receiver, without) => (entry, details, chunks) => {
      const delta = entry.type === 'file' && !without.has(entry.path) ? waiting.get(entry.path) : undefined;
      if (delta === undefined) return receiver(entry, details, chunks);
      waiting.delete(entry.path);
      const { size, mtimeMs, isSparse } = delta;
      const content = applied(directory, delta, chunks);
      return receiver({ ...entry, size }, { ...details, mtime: new Date(mtimeMs), isSparse }, content);
    },
    checkApplied() {
      for (const path of waiting.keys()) throw new Error(`no part holds ${path}, which ${DELTA_LIST} names`);
    },
  };
}

async function deltasIn(directory: string, parts: PartList): Promise<readonly Delta[]> {
  const listed = parts.find(({ name }) => name === DELTA_LIST);
  if (listed === undefined) return [];
  const list = await readFile(join(directory, DELTA_LIST));
  if (digestBytes(list) !== listed.digest)
    throw new Error(`its ${DELTA_LIST} has another digest than ${PART_LIST} says`);
  return deltaListSchema.parse(JSON.parse(list.toString())).files;
}

async function* applied(directory: string, delta: Delta, base: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  await using readers = new AsyncDisposableStack();
  const baseReader = readers.use(new ByteReader(base));
  const layers = delta.layers.map((layer) => readers.use(new LayerReader(directory, layer)));
  const digest = createHash('sha256');
  for (let position = 0; position < delta.size; position += CHUNK_BYTES) {
    const blocks = Buffer.alloc(CHUNK_BYTES);
    await baseReader.fill(blocks);
    for (const layer of layers) await layer.overwrite(blocks, position);
    const chunk = blocks.subarray(0, delta.size - position);
    digest.update(blockDigests(chunk));
    yield chunk;
  }
  // The digest of the part also covers what the file has since lost.
  await baseReader.skipRest();
  if (`sha256:${digest.digest('hex')}` === delta.digest) return;
  for (const { name } of delta.layers) breakSeal(join(directory, name));
  throw new Error(`${delta.path} has another digest than ${DELTA_LIST} says`);
}

class LayerReader implements AsyncDisposable {
  readonly #directory: string;
  readonly #layer: Layer;
  readonly #blocks: ByteReader;
  #table: Buffer | null = null;
  #row = 0;

  constructor(directory: string, layer: Layer) {
    this.#directory = directory;
    this.#layer = layer;
    this.#blocks = new ByteReader(layerBlocks(directory, layer));
  }

  /** Writes the layer's blocks into the file's next chunk, which begins at `position`. */
  async overwrite(chunk: Buffer, position: number): Promise<void> {
    try {
      this.#table ??= readTable(this.#directory, this.#layer);
      for (; this.#row < this.#layer.blocks; this.#row++) {
        const offset = numberAt(this.#table, this.#row) * BLOCK_BYTES - position;
        if (offset >= chunk.length) return;
        await this.#blocks.fill(chunk.subarray(offset, offset + BLOCK_BYTES));
      }
    } catch (error) {
      breakSeal(join(this.#directory, this.#layer.name));
      // Without its code, a missing block file counts as damage, and not as a missing backup.
      throw new Error(`${this.#layer.name}: ${messageOf(error)}`, { cause: error });
    }
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#blocks[Symbol.asyncDispose]();
  }
}
