import { existsSync, realpathSync, statSync } from 'node:fs';
import { basename, join } from 'node:path';
import type { SiteHeaders } from '@idunn/config';
import { type Digest, isErrno } from '@idunn/kernel';
import { isHashedByName } from '../hashed.ts';
import { FLIP, type Flip, linkedBy, readFlip, readManifest, type SealedFiles, type SiteManifest } from '../layout.ts';
import { matcherOf } from '../rules.ts';

export interface ServedFile {
  /** The real path on disk, with symlinks resolved. */
  readonly file: string;
  readonly digest: Digest;
}

/** The sealed files of one directory. Nothing else in it is served, and nothing outside it. */
export class Tree {
  readonly #root: string;
  readonly #digests: ReadonlyMap<string, Digest>;

  constructor(root: string, files: SealedFiles) {
    this.#root = root;
    this.#digests = new Map(files);
  }

  lists(path: string): boolean {
    return this.#digests.has(path);
  }

  find(path: string): ServedFile | null {
    try {
      const file = realpathSync.native(join(this.#root, path));
      const digest = file.startsWith(`${this.#root}/`) && this.#digests.get(file.slice(this.#root.length + 1));
      return digest ? { file, digest } : null;
    } catch (error) {
      if (isErrno(error, 'ENOENT', 'ENOTDIR', 'ELOOP', 'ENAMETOOLONG')) return null;
      throw error;
    }
  }
}

/** One release, as of its last flip. */
export class Release {
  readonly id: string;
  readonly fallback: string | null;
  readonly dotfiles: readonly string[];
  readonly tree: Tree;
  /** Holds the carried file, if there is one. */
  readonly beside: Tree;
  readonly #earlier: readonly { readonly untilMs: number; readonly tree: Tree }[];
  readonly #headers: readonly { readonly matcher: RegExp; readonly values: SiteHeaders['values'] }[];
  readonly #hashed: ReadonlySet<string>;
  readonly #reused: ReadonlySet<string>;

  constructor(directory: string, manifest: SiteManifest, { carried, earlier, reused }: Flip) {
    this.id = basename(directory);
    this.fallback = manifest.fallback;
    this.dotfiles = manifest.dotfiles ?? [];
    this.#headers = (manifest.headers ?? []).map((rule) => ({ matcher: matcherOf(rule), values: rule.values }));
    this.#hashed = new Set(manifest.hashed);
    this.#reused = new Set(reused);
    this.tree = new Tree(join(real(directory), manifest.artifact), manifest.files);
    this.beside = new Tree(real(directory), carried === null ? [] : [[carried.name, carried.digest]]);
    this.#earlier = earlier.map((one) => ({
      ...one,
      tree: new Tree(join(real(one.directory), one.artifact), one.files),
    }));
  }

  /** No deployment can recall what a browser has cached, so return `false` if in doubt. */
  isImmutable(path: string): boolean {
    if (this.beside.lists(path) || this.#reused.has(path)) return false;
    return this.#hashed.has(path) || isHashedByName(path);
  }

  /** The headers that the recipe sets for a file, in its order. */
  headersOf(path: string): readonly (readonly [name: string, value: string])[] {
    return this.#headers.flatMap(({ matcher, values }) => (matcher.test(path) ? Object.entries(values) : []));
  }

  /** The tree of an earlier release that still has this asset. */
  earlierWith(path: string, nowMs: number): Tree | undefined {
    return this.#earlier.find(({ untilMs, tree }) => untilMs > nowMs && tree.lists(path))?.tree;
  }
}

/** The release root may be behind a symlink. A deleted directory needs no resolving, because it has no files. */
const real = (directory: string): string => (existsSync(directory) ? realpathSync.native(directory) : directory);

/**
 * Returns a function that reads the link on each call, and the release's metadata once per flip. That function throws
 * if the link names no release.
 */
export function follow(link: string): () => Release {
  let known: { readonly stamp: string; readonly release: Release } | null = null;
  return () => {
    const directory = linkedBy(link);
    const { ino, ctimeMs } = statSync(join(directory, FLIP));
    const stamp = `${ino} ${ctimeMs} ${directory}`;
    if (known?.stamp === stamp) return known.release;
    const [manifest, flip] = [readManifest(directory), readFlip(directory)];
    if (manifest === null || flip === null) throw new Error(`${directory} is no release directory`);
    known = { stamp, release: new Release(directory, manifest, flip) };
    return known.release;
  };
}
