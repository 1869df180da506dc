import { existsSync } from 'node:fs';
import { readFile, rm, writeFile } from 'node:fs/promises';
import { basename, join, posix } from 'node:path';
import { buffer } from 'node:stream/consumers';
import type { Digest } from '@idunn/kernel';
import type { RunRequest } from '@idunn/release';
import { MANIFEST, manifestSchema } from '../../runtime/containers/archive.ts';
import {
  type BlobSource,
  blobsAmong,
  type ImageBlob,
  matchesItsName,
  readBlob,
  writeBlob,
} from '../../runtime/containers/store/blobs.ts';
import type { ArchiveFile } from '../../runtime/containers/store/store.ts';

export interface StagedImage {
  readonly config: Buffer;
  readonly layers: readonly ImageBlob[];
}

/** Stores one build's layers in its stage. A layer that the target's newest release already has is not copied. */
export class StagedLayers {
  readonly #directory: string;
  readonly signal: AbortSignal;
  readonly #heldFiles: readonly string[];
  readonly #held: ReadonlyMap<Digest, ImageBlob>;
  readonly #copyLayer: RunRequest['copyLayer'];
  readonly #written = new Map<Digest, ImageBlob>();
  /** The files of the exported image archive, by name. A string value is the target of a link. */
  readonly #archive = new Map<string, ImageBlob | string>();

  /** `held` lists the files in the layer directory of the target's newest release. */
  constructor(directory: string, held: readonly string[], signal: AbortSignal, copyLayer?: RunRequest['copyLayer']) {
    this.#copyLayer = copyLayer;
    this.#directory = directory;
    this.signal = signal;
    // The release may have been deleted during the build.
    this.#heldFiles = held.filter((file) => existsSync(file));
    this.#held = blobsAmong(this.#heldFiles);
  }

  find(digest: Digest): ImageBlob | undefined {
    return this.#held.get(digest) ?? this.#written.get(digest);
  }

  async put(source: BlobSource): Promise<ImageBlob> {
    const known = source.digest && (this.find(source.digest) ?? (await this.#borrow(source.digest)));
    if (known) return known;
    // No flush is needed, because installing the release makes the blob durable.
    const blob = await writeBlob(this.#directory, source, { signal: this.signal, flush: false });
    this.#written.set(blob.digest, blob);
    return blob;
  }

  /** Takes an image from `keepImage`. */
  async keep(_id: Digest, files: AsyncIterable<ArchiveFile> | Iterable<ArchiveFile>): Promise<void> {
    for await (const file of files) {
      this.#archive.set(file.name, 'link' in file ? posix.join(file.name, '..', file.link) : await this.put(file));
    }
  }

  /** The image that `keep` took. */
  async image(): Promise<StagedImage> {
    const read = (name: string): Promise<Buffer> => buffer(readBlob(this.#named(name).file));
    const [{ Config, Layers }] = manifestSchema.parse(JSON.parse((await read(MANIFEST)).toString()));
    return { config: await read(Config), layers: Layers.map((name) => this.#named(name)) };
  }

  /** What the earlier build left with `writeNote`; empty if nothing. */
  async earlierNote(name: string): Promise<string> {
    const file = this.#heldFiles.find((one) => basename(one) === name);
    return file === undefined ? '' : readFile(file, 'utf8');
  }

  writeNote(name: string, text: string): Promise<void> {
    return writeFile(join(this.#directory, name), text);
  }

  /**
   * Deletes every written blob that is not in `blobs`. Leaves an empty placeholder file for each of `blobs` that the
   * earlier release already has.
   */
  async retain(blobs: readonly ImageBlob[]): Promise<void> {
    for (const { digest, file } of this.#written.values()) {
      if (blobs.every((one) => one.digest !== digest)) await rm(file);
    }
    for (const { digest, file } of blobs) {
      if (this.#held.has(digest)) await writeFile(join(this.#directory, basename(file)), '');
    }
  }

  /** Copies a layer from another release, which is faster than exporting it. The copy's digest is still verified. */
  async #borrow(digest: Digest): Promise<ImageBlob | undefined> {
    const file = await this.#copyLayer?.(digest, this.#directory);
    if (!file) return undefined;
    const blob = blobsAmong([file]).get(digest);
    if (blob !== undefined && (await matchesItsName(blob, this.signal))) this.#written.set(digest, blob);
    else await rm(file);
    return this.#written.get(digest);
  }

  #named(name: string): ImageBlob {
    const entry = this.#archive.get(name);
    const blob = typeof entry === 'string' ? this.#archive.get(entry) : entry;
    if (typeof blob !== 'object') throw new Error(`the engine’s archive lacks ${name}`);
    return blob;
  }
}
