import { randomUUID } from 'node:crypto';
import { open } from 'node:fs/promises';
import type { Clock } from '@idunn/kernel';
import type { SyncPinned } from '@idunn/kernel/ownership';
import type { BlobBucket } from '@idunn/region';
import { chunksOf, type Digests, digestOf, reading } from './digests.ts';
import { type FileEntry, filesOf, type ListEntry, stored } from './lists.ts';
import { type Found, fingerprintOf, foundAt, shown } from './scan.ts';

/**
 * One tick of the file system's clock. A second write within one tick leaves the fingerprint unchanged, so the digest
 * of a file that was written this recently is not cached.
 */
const TICK_MS = 20;
const WHOLE_SECONDS_TICK_MS = 2_000;

/** The file contents of a store that the bucket has: those in the last list, and those uploaded since. */
export class StoredContents {
  readonly #bucket: BlobBucket;
  readonly #clock: Clock;
  readonly #digests: Digests;
  #blobs = new Map<string, string>();
  #sizes = new Set<number>();

  constructor(bucket: BlobBucket, clock: Clock, digests: Digests) {
    this.#bucket = bucket;
    this.#clock = clock;
    this.#digests = digests;
  }

  /**
   * Forgets the blobs that the list does not name. They are never named again, so a late cleanup deletes nothing in
   * use.
   */
  listed(entries: readonly ListEntry[]): void {
    const files = filesOf(entries);
    this.#blobs = new Map(files.map(({ digest, blob }) => [digest, blob]));
    this.#sizes = new Set(files.map(({ size }) => size));
  }

  /** The entry for a file whose content is already in the bucket, or `null`. */
  known(file: Found, digest = this.#digests.get(file.fingerprint)): FileEntry | null {
    const blob = digest === undefined ? undefined : this.#blobs.get(digest);
    if (digest === undefined || blob === undefined) return null;
    const { path, mode, size, modifiedMs } = file;
    return { kind: 'file', path, mode, size, modifiedMs, digest, blob };
  }

  /** Reads a file, and uploads it beneath `prefix` unless the bucket has its bytes. */
  async store(pinned: SyncPinned, path: string, prefix: string, signal: AbortSignal): Promise<FileEntry> {
    const file = foundAt('file', path, pinned.status);
    const { ctimeMs } = pinned.status;
    const isQuiet = this.#clock.wallMs() - ctimeMs > (ctimeMs % 1_000 === 0 ? WHOLE_SECONDS_TICK_MS : TICK_MS);
    await using handle = await open(pinned.path);
    const isUnchanged = async (): Promise<boolean> => fingerprintOf(await handle.stat()) === file.fingerprint;

    // Hash first only if the size matches a known file, so that most new files are read only once.
    const known = this.#sizes.has(file.size) ? this.known(file, await digestOf(handle, file.size, signal)) : null;
    let entry = known !== null && (await isUnchanged()) ? known : null;
    if (entry === null) {
      const [read, blob] = [reading(), prefix + randomUUID()];
      signal.throwIfAborted();
      stored(await this.#bucket.upload(blob, chunksOf(handle, file.size, read, signal), signal));
      const digest = read.hash.digest('base64url');
      if (!this.#blobs.has(digest)) this.#blobs.set(digest, blob);
      this.#sizes.add(read.bytes);
      entry = this.known({ ...file, size: read.bytes }, digest);
    }
    if (entry === null) throw new Error(`${shown(path)} was uploaded and forgotten`);
    // Sync the file, so that the disk is never behind a list after a power cut (R7).
    await handle.sync();
    if (!(await isUnchanged())) return { ...entry, torn: true };
    if (isQuiet) this.#digests.set(file.fingerprint, entry.digest);
    return entry;
  }
}
