import { createHash, type Hash } from 'node:crypto';
import { type FileHandle, open } from 'node:fs/promises';
import { join } from 'node:path';
import { readPlainFile, replaceFile } from '@idunn/kernel';
import { z } from 'zod';
import type { Found } from './scan.ts';

const CHUNK_BYTES = 2 ** 20;
const FILE_LIMIT_BYTES = 64 * 2 ** 20;
const pairsSchema = z.array(z.tuple([z.string(), z.string()]));

/**
 * Caches the digests of a store's files by fingerprint, so that unchanged files are not read again. Contains only files
 * that are synced to disk. Losing the cache only costs time.
 */
export class Digests {
  readonly #file: string;
  #known = new Map<string, string>();
  #isLoaded = false;
  #isSaved = true;
  #saving: Promise<unknown> = Promise.resolve();

  constructor(work: string) {
    this.#file = join(work, 'digests.json');
  }

  async load(): Promise<void> {
    if (this.#isLoaded) return;
    this.#isLoaded = true;
    try {
      const text = await readPlainFile(this.#file, { limitBytes: FILE_LIMIT_BYTES });
      this.#known = new Map(pairsSchema.parse(JSON.parse(text?.toString() ?? '[]')));
    } catch {
      this.#isSaved = false;
    }
  }

  get(fingerprint: string): string | undefined {
    return this.#known.get(fingerprint);
  }

  set(fingerprint: string, digest: string): void {
    this.#known.set(fingerprint, digest);
    this.#isSaved = false;
  }

  /** Forgets what is not in the tree any more. */
  keep(tree: readonly Found[]): void {
    const present = new Set(tree.map(({ fingerprint }) => fingerprint));
    for (const fingerprint of this.#known.keys()) if (!present.has(fingerprint)) this.#known.delete(fingerprint);
  }

  async save(): Promise<void> {
    this.#saving = this.#saving.then(() => {
      if (this.#isSaved) return null;
      this.#isSaved = true;
      return replaceFile(this.#file, JSON.stringify([...this.#known]), 'process');
    });
    await this.#saving;
  }
}

/** Reads only the first `size` bytes, so that reading a growing file ends. The bytes are also added to `read`. */
export async function* chunksOf(
  file: FileHandle,
  size: number,
  read: { readonly hash: Hash; bytes: number },
  signal?: AbortSignal,
): AsyncGenerator<Uint8Array> {
  while (read.bytes < size) {
    signal?.throwIfAborted();
    const buffer = Buffer.allocUnsafe(Math.min(CHUNK_BYTES, size - read.bytes));
    const { bytesRead } = await file.read(buffer, 0, buffer.length, read.bytes);
    if (bytesRead === 0) return;
    read.bytes += bytesRead;
    read.hash.update(buffer.subarray(0, bytesRead));
    yield buffer.subarray(0, bytesRead);
  }
}

export const reading = (): { readonly hash: Hash; bytes: number } => ({ hash: createHash('sha256'), bytes: 0 });

export async function digestOf(file: FileHandle, size: number, signal?: AbortSignal): Promise<string> {
  const read = reading();
  for await (const _ of chunksOf(file, size, read, signal));
  return read.hash.digest('base64url');
}

/** The digest of a file that no other process writes. Also syncs the file. */
export async function digestAt(name: Buffer, size: number, signal?: AbortSignal): Promise<string> {
  await using file = await open(name);
  await file.sync();
  return await digestOf(file, size, signal);
}
