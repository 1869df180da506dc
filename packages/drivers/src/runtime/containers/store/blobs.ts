// The layers and documents of images, each in a compressed file that is named by its content.
import { createHash } from 'node:crypto';
import { createWriteStream } from 'node:fs';
import { rename } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { pipeline as pipe } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { constants, createZstdCompress, createZstdDecompress } from 'node:zlib';
import type { Digest } from '@idunn/kernel';
import { fileChunks } from '@idunn/kernel/helper';
import { DRAFT, namesIn, unlinkIfThere } from '@idunn/system/files';

/** Each write to the compressor is a trip to another thread, so small parts are joined. */
const CHUNK_BYTES = 1_048_576;
/** The fastest level, because the services share the CPU. */
const COMPRESSION = { chunkSize: CHUNK_BYTES, params: { [constants.ZSTD_c_compressionLevel]: 1 } };
/** A blob's name is the digest and the size of its uncompressed content. */
export const BLOB = /^([0-9a-f]{64})-(\d+)\.zst$/;

export interface ImageBlob {
  readonly digest: Digest;
  readonly bytes: number;
  readonly file: string;
}

/** A file to store as a blob. If the store already has its `digest`, `content` is not read. */
export interface BlobSource {
  readonly name: string;
  readonly digest: Digest | null;
  readonly content: () => AsyncIterable<Buffer> | Iterable<Buffer>;
}

export const hexOf = (digest: Digest): string => digest.slice('sha256:'.length);

/** The path of a blob in an image's archive. */
export const blobName = (digest: Digest): string => `blobs/sha256/${hexOf(digest)}`;

/** The blobs among these files. */
export function blobsAmong(files: readonly string[]): Map<Digest, ImageBlob> {
  const blobs = files.flatMap((file): ImageBlob[] => {
    const [, hex, bytes] = BLOB.exec(basename(file)) ?? [];
    return hex === undefined ? [] : [{ digest: `sha256:${hex}`, bytes: Number(bytes), file }];
  });
  return new Map(blobs.map((blob) => [blob.digest, blob]));
}

export const blobsIn = async (directory: string): Promise<ReadonlyMap<Digest, ImageBlob>> =>
  blobsAmong((await namesIn(directory)).map((name) => join(directory, name)));

/** Opens the file only while it is read. */
export const readBlob = (file: string): AsyncGenerator<Buffer> =>
  decompressed(fileChunks(file, { highWaterMark: CHUNK_BYTES }));

export async function* decompressed(compressed: AsyncIterable<Uint8Array>): AsyncGenerator<Buffer> {
  // The callback ignores an error, because the reader's loop receives it.
  yield* pipe(compressed, createZstdDecompress({ chunkSize: CHUNK_BYTES }), () => {});
}

/** Whether a blob's content has its digest and size. False if it cannot be read to the end. */
export async function matchesItsName({ file, digest, bytes }: ImageBlob, signal: AbortSignal): Promise<boolean> {
  const hash = createHash('sha256');
  let read = 0;
  try {
    for await (const chunk of readBlob(file)) {
      read += chunk.length;
      if (read > bytes || signal.aborted) return false;
      hash.update(chunk);
    }
  } catch {
    return false;
  }
  return read === bytes && hash.digest('hex') === hexOf(digest);
}

/**
 * Stores a blob, and throws if its content does not match its digest. Only one write may run in a directory at a time,
 * because all writes use the same temporary file.
 */
export async function writeBlob(
  directory: string,
  { name, digest, content }: BlobSource,
  { signal, flush }: { readonly signal: AbortSignal; readonly flush: boolean },
): Promise<ImageBlob> {
  const [hash, draft] = [createHash('sha256'), join(directory, DRAFT)];
  let bytes = 0;
  async function* measured(): AsyncGenerator<Buffer> {
    let [held, heldFrom]: [Buffer[], number] = [[], 0];
    for await (const part of content()) {
      hash.update(part);
      held.push(part);
      bytes += part.length;
      if (bytes - heldFrom < CHUNK_BYTES) continue;
      yield Buffer.concat(held);
      [held, heldFrom] = [[], bytes];
    }
    yield Buffer.concat(held);
  }
  try {
    const output = createWriteStream(draft, { mode: 0o600, flush });
    await pipeline(measured(), createZstdCompress(COMPRESSION), output, { signal });
    const hex = hash.digest('hex');
    if (digest !== null && hex !== hexOf(digest)) throw new Error(`${name} does not match its digest`);
    const file = join(directory, `${hex}-${bytes}.zst`);
    await rename(draft, file);
    return { digest: `sha256:${hex}`, bytes, file };
  } finally {
    await unlinkIfThere(draft);
  }
}
