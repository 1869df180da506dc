// Years of uploads: files of mixed sizes that no compression shrinks, in nested folders, with several owners.
import { createCipheriv, randomBytes } from 'node:crypto';
import { chownSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

const ALBUM_FILES = 100;
const SHELF_ALBUMS = 20;
/** The mean size of each file of an album, which takes 4.5 MB of the disk. So 4.5 GB are 100,000 files. */
const SIZES: readonly number[] = [
  ...Array<number>(70).fill(4_000),
  ...Array<number>(25).fill(40_000),
  ...Array<number>(4).fill(300_000),
  1_820_000,
];
const BLOCK_BYTES = 4_096;
const OWNERS = [
  { id: 1_000, mode: 0o644 },
  { id: 1_000, mode: 0o600 },
  { id: 33, mode: 0o640 },
] as const;
const ZEROS = Buffer.alloc(2 * Math.max(...SIZES));

export class Library {
  readonly directory: string;
  /** A cipher's stream is as good as random bytes here, and several times faster. */
  readonly #noise = createCipheriv('aes-128-ctr', randomBytes(16), randomBytes(16));
  /** The present files. A new one takes the index, and so the size, of the one that it replaces. */
  readonly #files: { readonly path: string; readonly bytes: number }[] = [];
  #written = 0;
  #changes = 0;

  constructor(directory: string) {
    this.directory = directory;
  }

  get count(): number {
    return this.#files.length;
  }

  /** Adds whole albums until they take `diskBytes`. */
  fill(diskBytes: number): void {
    for (let taken = 0; taken < diskBytes;) {
      for (const mean of SIZES) {
        const bytes = Math.round(mean * (0.5 + Math.random()));
        this.#files.push(this.#write(bytes));
        taken += Math.ceil(bytes / BLOCK_BYTES) * BLOCK_BYTES;
      }
    }
  }

  /** Deletes one file of every album, and adds as many bytes in new albums. Each size is taken equally often. */
  replaceOnePercent(): void {
    this.#changes++;
    for (const [index, { path, bytes }] of this.#files.entries()) {
      if (index % ALBUM_FILES !== (Math.floor(index / ALBUM_FILES) + this.#changes) % ALBUM_FILES) continue;
      rmSync(path);
      this.#files[index] = this.#write(bytes);
    }
  }

  firstAlbum(): string {
    return dirname(this.#files[0]?.path ?? '');
  }

  /** The path of one of the largest files. */
  largeFile(): string {
    return this.#files.at(-1)?.path ?? '';
  }

  #write(bytes: number): { path: string; bytes: number } {
    const number = this.#written++;
    const album = Math.floor(number / ALBUM_FILES);
    const folder = join(this.directory, String(Math.floor(album / SHELF_ALBUMS)), `album ${album} é`);
    const { id, mode } = OWNERS[number % OWNERS.length] ?? OWNERS[0];
    if (number % ALBUM_FILES === 0) {
      mkdirSync(folder, { recursive: true, mode: 0o750 });
      chownSync(folder, id, id);
    }
    const path = join(folder, `${number}.jpg`);
    writeFileSync(path, this.#noise.update(ZEROS.subarray(0, bytes)), { mode });
    chownSync(path, id, id);
    return { path, bytes };
  }
}
