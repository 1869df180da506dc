// Reads and writes file lists. A list describes a whole store of files at one position, and names the blob in the
// bucket that contains each file's bytes.

import { posix } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { promisify } from 'node:util';
import { gunzip, gzip } from 'node:zlib';
import type { Evidence, Outcome } from '@idunn/kernel';
import { type BlobBucket, KEYS, type Listed } from '@idunn/region';
import { z } from 'zod';
import type { StorePlace } from '../copies/store-copier.ts';

/** A store's list is held in memory. This leaves room for 200,000 files, each in a directory of its own. */
export const ENTRIES_LIMIT = 400_001;
const LIST_LIMIT_BYTES = 256 * 2 ** 20;

/**
 * File names need not be UTF-8, so a path is stored as one character for each byte. `.` is the store's own directory.
 */
const path = z.string().min(1);
const mode = z.int().min(0).max(0o3777);
const entrySchema = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('directory'), path, mode }),
  z.object({ kind: z.literal('link'), path, target: path }),
  z.object({
    kind: z.literal('file'),
    path,
    mode: mode.max(0o777),
    size: z.int().nonnegative(),
    modifiedMs: z.int(),
    /** SHA-256, in base64url. */
    digest: z.string().regex(/^[\w-]{43}$/),
    /** The bucket key of the file's content. */
    blob: z.string(),
    /** The file changed while it was read, so these bytes may never have been its content at any one time. */
    torn: z.literal(true).optional(),
  }),
]);
export type ListEntry = z.infer<typeof entrySchema>;
export type FileEntry = Extract<ListEntry, { kind: 'file' }>;

const listSchema = z.object({
  schema: z.literal('idunn.files/v1'),
  /** The list contains everything written before this time. */
  untilMs: z.number(),
  entries: z.array(entrySchema).max(ENTRIES_LIMIT).readonly().refine(isTree),
});
export type FileList = z.infer<typeof listSchema>;

/**
 * Each entry must come after its directory, so that creating them in order never writes through a symlink or outside
 * the tree.
 */
function isTree(entries: readonly ListEntry[]): boolean {
  const kinds = new Map([['.', 'directory']]);
  return entries.every((entry, index) => {
    if (index === 0) return entry.path === '.' && entry.kind === 'directory';
    const isPlain = entry.path.split('/').every((name) => /^(?!\.\.?$)[^\0\u0100-\uffff]+$/.test(name));
    const fits = isPlain && !kinds.has(entry.path) && kinds.get(posix.dirname(entry.path)) === 'directory';
    kinds.set(entry.path, entry.kind);
    return fits;
  });
}

export const filesOf = (entries: readonly ListEntry[]): readonly FileEntry[] =>
  entries.filter((entry) => entry.kind === 'file');

/** Thrown when a bucket read or write fails. */
export class BucketFault extends Error {}

export function stored(outcome: Outcome<unknown>): void {
  if (!outcome.ok) throw new BucketFault(outcome.refusal.reason.replace(/\.$/, ''));
}

/** Returns the value of a bucket read, or `null` if the object is absent. Throws if the result is unknown. */
export function found<T>(evidence: Evidence<T>): T | null {
  if (evidence.kind === 'unknown') throw new BucketFault(evidence.because.replace(/\.$/, ''));
  return evidence.kind === 'seen' ? evidence.value : null;
}

export async function readList(bucket: BlobBucket, key: string, signal?: AbortSignal): Promise<FileList | null> {
  const body = found(await bucket.download(key, undefined, signal));
  if (body === null) return null;
  const packed = await buffer(body);
  try {
    const text = await promisify(gunzip)(packed, { maxOutputLength: LIST_LIMIT_BYTES });
    return listSchema.parse(JSON.parse(text.toString()));
  } catch {
    throw new BucketFault(`${key} in the bucket is no list of files that this version of Idunn reads`);
  }
}

/** The numbered file lists of one store under one stamp. */
export class Lists {
  readonly #bucket: BlobBucket;
  readonly #prefix: string;

  constructor(bucket: BlobBucket, { service, id }: Pick<StorePlace, 'service' | 'id'>, stamp: number) {
    this.#bucket = bucket;
    this.#prefix = `${KEYS.data(service, stamp)}files/${id}/`;
  }

  /** Oldest first. */
  async all(): Promise<readonly (Listed & { readonly position: number })[]> {
    return (found(await this.#bucket.list(this.#prefix)) ?? [])
      .map((listed) => ({ ...listed, position: Number(listed.key.slice(this.#prefix.length)) }))
      .filter(({ position }) => Number.isSafeInteger(position) && position > 0);
  }

  async newest(): Promise<number | null> {
    return (await this.all()).at(-1)?.position ?? null;
  }

  find(position: number, signal?: AbortSignal): Promise<FileList | null> {
    return readList(this.#bucket, this.#key(position), signal);
  }

  async read(position: number, signal?: AbortSignal): Promise<FileList> {
    const list = await this.find(position, signal);
    if (list === null) throw new BucketFault(`the bucket lacks ${this.#key(position)}`);
    return list;
  }

  /** Never reuse a position for a second list. The first write may have succeeded even if its reply was lost. */
  async write(position: number, list: FileList, signal: AbortSignal): Promise<void> {
    const packed = await promisify(gzip)(JSON.stringify(list), { level: 1 });
    signal.throwIfAborted();
    stored(await this.#bucket.upload(this.#key(position), ReadableStream.from([packed]), signal));
  }

  /** Padded, so that the order of keys is the order of positions. */
  #key(position: number): string {
    return this.#prefix + String(position).padStart(12, '0');
  }
}
