import { createReadStream } from 'node:fs';
import { mkdir, open } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { pipeline, Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { createGunzip, createGzip } from 'node:zlib';
import type { SealedArtifact } from '@idunn/config';
import { canonicalJson, messageOf } from '@idunn/kernel';
import { artifactsOf } from './build-store.ts';

/**
 * The artifacts of a build as one gzip stream: the file list's length in four bytes, the list, then the bytes of each
 * regular file in list order. The list replaces an archive's headers, and the build digest covers it.
 */
export type Archive = AsyncIterable<Uint8Array>;

const LIST_LIMIT_BYTES = 256 * 1_048_576;

/** The stream is not a complete, valid archive. */
export class BrokenArchive extends Error {}

/** Reads nothing of the source until the result is read. An error in the source or the codec reaches the reader. */
async function* through(source: Archive, codec: ReturnType<typeof createGzip>): Archive {
  yield* pipeline(Readable.from(source, { objectMode: false }), codec, () => undefined);
}

/** `root` holds one entry for each artifact. */
export function packArchive(root: string, artifacts: readonly SealedArtifact[]): Archive {
  async function* plain(): AsyncGenerator<Uint8Array> {
    const list = Buffer.from(canonicalJson(artifacts));
    const length = Buffer.alloc(4);
    length.writeUInt32BE(list.length);
    yield Buffer.concat([length, list]);
    for (const { id, files } of artifacts) {
      for (const { path, link } of files) if (link === undefined) yield* createReadStream(join(root, id, path));
    }
  }
  return through(plain(), createGzip({ level: 3 }));
}

export class ArchiveReader implements AsyncDisposable {
  readonly #chunks: AsyncIterator<Uint8Array>;
  #rest: Uint8Array = new Uint8Array();

  constructor(archive: Archive) {
    this.#chunks = through(archive, createGunzip())[Symbol.asyncIterator]();
  }

  /** Reads the file list. Call this first. */
  async list(): Promise<readonly SealedArtifact[]> {
    const whole = (bytes: number): Promise<Buffer> => buffer(this.#take(bytes));
    const length = (await whole(4)).readUInt32BE();
    const artifacts = length > LIST_LIMIT_BYTES ? null : artifactsOf((await whole(length)).toString());
    if (artifacts === null) throw new BrokenArchive('its list of files is damaged');
    return artifacts;
  }

  /** Writes the regular files, unverified. Links are made from the list when they are installed. */
  async unpack(root: string, artifacts: readonly SealedArtifact[]): Promise<void> {
    for (const { id, files } of artifacts) {
      for (const { path, bytes, link } of files) {
        if (link !== undefined) continue;
        const to = join(root, id, path);
        await mkdir(dirname(to), { recursive: true, mode: 0o700 });
        await using file = await open(to, 'wx', 0o600);
        for await (const piece of this.#take(bytes)) await file.appendFile(piece);
      }
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#chunks.return?.();
  }

  async *#take(bytes: number): AsyncGenerator<Uint8Array> {
    for (let left = bytes; left > 0;) {
      if (this.#rest.length === 0) this.#rest = await this.#next();
      const piece = this.#rest.subarray(0, left);
      this.#rest = this.#rest.subarray(piece.length);
      left -= piece.length;
      yield piece;
    }
  }

  async #next(): Promise<Uint8Array> {
    const next = await this.#chunks.next().catch((cause: unknown) => {
      throw new BrokenArchive(messageOf(cause), { cause });
    });
    if (next.done === true) throw new BrokenArchive('it ends early');
    return next.value;
  }
}
