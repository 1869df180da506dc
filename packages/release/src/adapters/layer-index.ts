// Finds the releases that hold an image's layer, without a search of the fleet. Each layer has a directory, with an
// empty file for each release. This is only a cache: an error or a stale entry costs a copy, and never a build.
import { lstat, mkdir, readdir, rm, rmdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type ArtifactFile, IMAGE_LAYERS } from '@idunn/config';
import type { Digest } from '@idunn/kernel';
import type { HeldFile } from '../ports/stage-port.ts';

/** A layer's file is named by the digest and the size of its uncompressed content. */
const LAYER = /^([0-9a-f]{64})-\d+\.zst$/;
/** The release, the digest of the compressed file, and that file's name. */
const ENTRY = /^(sha256:[0-9a-f]{64})_(sha256:[0-9a-f]{64})_(.+)$/;

const readableNamesIn = (directory: string): Promise<readonly string[]> => readdir(directory).catch(() => []);

export function layerOf({ path }: Pick<ArtifactFile, 'path'>): Digest | null {
  const hex = LAYER.exec(path)?.[1];
  return hex === undefined ? null : `sha256:${hex}`;
}

export class LayerIndex {
  readonly #directory: string;
  readonly #rootOf: (release: Digest) => string;

  constructor(directory: string, rootOf: (release: Digest) => string) {
    this.#directory = directory;
    this.#rootOf = rootOf;
  }

  /** Yields the release files that contain a layer, each inode once. The caller must verify the file's digest. */
  async *holders(layer: Digest): AsyncGenerator<HeldFile> {
    const seenInodes = new Set<string>();
    for (const entry of await readableNamesIn(join(this.#directory, layer))) {
      const [, release, digest, path] = ENTRY.exec(entry) ?? [];
      if (path === undefined) continue;
      const place = join(this.#rootOf(release as Digest), IMAGE_LAYERS, path);
      const stats = await lstat(place).catch(() => null);
      if (stats?.isFile() !== true || seenInodes.has(`${stats.dev}:${stats.ino}`)) continue;
      seenInodes.add(`${stats.dev}:${stats.ino}`);
      yield { place, file: { path, digest: digest as Digest, bytes: stats.size, executable: false } };
    }
  }

  /**
   * Records that a release has a layer's file. A repository or a package can give any bytes a layer's name. So the file
   * is added only if Idunn wrote it, or if the index already has the same file.
   */
  async add(release: Digest, file: ArtifactFile, isWrittenHere: boolean): Promise<void> {
    const layer = layerOf(file);
    if (layer === null) return;
    const [directory, ending] = [join(this.#directory, layer), `_${file.digest}_${file.path}`];
    if (!isWrittenHere && !(await readableNamesIn(directory)).some((entry) => entry.endsWith(ending))) return;
    await mkdir(directory, { recursive: true, mode: 0o700 })
      .then(() => writeFile(join(directory, release + ending), ''))
      .catch(() => {});
  }

  /** Removes a release from the index. Call this while the release still has its files. */
  async forget(release: Digest): Promise<void> {
    const paths = await readableNamesIn(join(this.#rootOf(release), IMAGE_LAYERS));
    for (const layer of new Set(paths.flatMap((path) => layerOf({ path }) ?? []))) {
      const directory = join(this.#directory, layer);
      const entries = (await readableNamesIn(directory)).filter((entry) => entry.startsWith(release));
      await Promise.allSettled(entries.map((entry) => rm(join(directory, entry))));
      // The failure is expected while another release still has the layer.
      await rmdir(directory).catch(() => {});
    }
  }
}
