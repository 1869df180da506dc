import { createHash } from 'node:crypto';
import type { BigIntStats } from 'node:fs';
import { type FileHandle, open, stat } from 'node:fs/promises';
import type { Digest } from '@idunn/kernel';

/** Files remembered at once; the oldest are forgotten. */
export const REMEMBERED_FILES = 10_000;
const PIECE_BYTES = 1_048_576;
/** How often a file is read again because only its ctime changed meanwhile. */
const REREADS_LIMIT = 4;

export interface DigestedFile {
  readonly device: string;
  readonly inode: string;
  readonly digest: Digest;
}

/** Persistent storage for digests. */
export interface KeptDigests {
  /** The stored digests, by fingerprint. */
  readonly known: Iterable<readonly [string, Digest]>;
  keep(stamp: string, digest: Digest, changedNs: bigint): void;
}

/**
 * Caches file digests by device, inode, size, mtime and ctime, so that 1,000 processes of one program cost one read.
 * Throws if a file changes while it is read.
 */
export class FileDigests {
  readonly #known: Map<string, Promise<Digest>>;
  readonly #kept: KeptDigests | null;
  readonly #recall: (stamp: string) => Digest | undefined;

  /** `recall` returns digests that other parts of this process have computed. */
  constructor(kept: KeptDigests | null = null, recall: (stamp: string) => Digest | undefined = () => undefined) {
    this.#recall = recall;
    this.#kept = kept;
    this.#known = new Map([...(kept?.known ?? [])].map(([stamp, digest]) => [stamp, Promise.resolve(digest)]));
  }

  async of(path: string): Promise<DigestedFile> {
    const status = await stat(path, { bigint: true });
    const known = this.#known.get(stampOf(status));
    return known === undefined ? this.#read(path) : digested(status, await known);
  }

  async #read(path: string): Promise<DigestedFile> {
    const handle = await open(path, 'r');
    try {
      // Stat the open handle, because the path may point to another file by now.
      const status = await handle.stat({ bigint: true });
      const stamp = stampOf(status);
      let digest = this.#known.get(stamp);
      if (digest === undefined) {
        digest = this.#digest(handle, status, path);
        this.#remember(stamp, digest);
      }
      return digested(status, await digest);
    } finally {
      await handle.close();
    }
  }

  async #digest(handle: FileHandle, status: BigIntStats, path: string, rereads = 0): Promise<Digest> {
    const stamp = stampOf(status);
    const digest = this.#recall(stamp) ?? (await digestOf(handle, Number(status.size)));
    const after = await handle.stat({ bigint: true });
    if (stampOf(after) !== stamp) {
      // Releases share files, so installing or deleting another release changes the ctime of a running program.
      const mayBeLinked = stampOf({ ...after, ctimeNs: status.ctimeNs }) === stamp;
      if (mayBeLinked && rereads < REREADS_LIMIT) return this.#digest(handle, after, path, rereads + 1);
      throw new Error(`${path} changed while it was read`);
    }
    this.#kept?.keep(stamp, digest, status.ctimeNs);
    return digest;
  }

  #remember(stamp: string, digest: Promise<Digest>): void {
    this.#known.set(stamp, digest);
    digest.catch(() => this.#known.delete(stamp));
    const [oldest] = this.#known.keys();
    if (this.#known.size > REMEMBERED_FILES && oldest !== undefined) this.#known.delete(oldest);
  }
}

async function digestOf(handle: FileHandle, size: number): Promise<Digest> {
  const hash = createHash('sha256');
  const piece = Buffer.allocUnsafe(Math.min(size + 1, PIECE_BYTES));
  for (let position = 0; ;) {
    const { bytesRead } = await handle.read(piece, 0, piece.length, position);
    hash.update(piece.subarray(0, bytesRead));
    position += bytesRead;
    // A short read means end of file.
    if (bytesRead === 0 || (position === size && bytesRead < piece.length)) return `sha256:${hash.digest('hex')}`;
  }
}

type Stamped = Pick<BigIntStats, 'dev' | 'ino' | 'size' | 'mtimeNs' | 'ctimeNs'>;

const stampOf = ({ dev, ino, size, mtimeNs, ctimeNs }: Stamped): string =>
  `${dev}:${ino}:${size}:${mtimeNs}:${ctimeNs}`;

const digested = ({ dev, ino }: BigIntStats, digest: Digest): DigestedFile => ({
  device: String(dev),
  inode: String(ino),
  digest,
});
