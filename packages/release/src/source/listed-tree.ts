import { posix } from 'node:path';
import { type ArtifactFile, type ArtifactSpec, listText, type SealedArtifact, sealedArtifact } from '@idunn/config';
import { type Digest, isWithin, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { ENTRIES_LIMIT } from '../adapters/walk.ts';
import { isSealable } from './links.ts';

/**
 * This outcome makes the build start again with the whole tree staged. If something is really wrong, that second
 * attempt gives the precise refusal.
 */
export const NEEDS_WHOLE_TREE: Outcome<never> = refused(
  refusal('stage-mismatch', 'The stage holds only a part of the tree.'),
);

/** The tree of a build in which no step runs, as a list of digests. Most of its files are never staged. */
export class ListedTree {
  readonly #files = new Map<string, ArtifactFile>();
  readonly #trees: (readonly [top: string, tree: string])[] = [];

  get size(): number {
    return this.#files.size;
  }

  add(file: ArtifactFile): void {
    this.#files.set(file.path, file);
  }

  /** Replaces everything at these paths with a cached step's files, which are in `tree`. */
  replace(tops: readonly string[], files: readonly ArtifactFile[], tree: string): void {
    for (const { path } of this.#within(tops)) this.#files.delete(path);
    for (const file of files) this.add(file);
    this.#trees.push(...tops.map((top) => [top, tree] as const));
  }

  /** The cached step's tree that holds a path, if any. */
  readonly treeOf = (path: string): string | undefined => this.#trees.find(([top]) => isWithin(path, top))?.[1];

  holdsExactly(tops: readonly string[], files: readonly ArtifactFile[]): boolean {
    const kind = 'directory';
    return listText(sealedArtifact('', kind, this.#within(tops))) === listText({ kind, files });
  }

  fileDigest(path: string): Digest | null {
    const file = this.#files.get(path);
    return file === undefined || file.link !== undefined ? null : file.digest;
  }

  /** Returns the same artifact as a fully staged tree would give. In any unusual case it returns `NEEDS_WHOLE_TREE`. */
  artifact({ id, kind, path }: ArtifactSpec): Outcome<SealedArtifact> {
    if (kind === 'file') {
      const file = this.#files.get(path);
      if (file === undefined || file.link !== undefined) return NEEDS_WHOLE_TREE;
      return ok(sealedArtifact(id, kind, [{ ...file, path: '' }]));
    }
    const prefix = path === '.' ? '' : `${path}/`;
    const inside = [...this.#files.values()].filter((file) => file.path.startsWith(prefix));
    const files = prefix === '' ? inside : inside.map((file) => ({ ...file, path: file.path.slice(prefix.length) }));
    const links = new Map<string, string>();
    for (const file of files) if (file.link !== undefined) links.set(file.path, file.link);
    const has = (name: string): boolean => this.#files.has(prefix + name);
    const isPlain =
      files.length > 0 &&
      hasRoom(files) &&
      files.every((file) => !file.path.includes('\uFFFD')) &&
      [...links.keys()].every((link) => isSealable(links, link, has));
    return isPlain ? ok(sealedArtifact(id, kind, files)) : NEEDS_WHOLE_TREE;
  }

  #within(tops: readonly string[]): readonly ArtifactFile[] {
    return [...this.#files.values()].filter(({ path }) => tops.some((top) => isWithin(path, top)));
  }
}

function hasRoom(files: readonly ArtifactFile[]): boolean {
  const directories = new Set(['.']);
  for (const { path } of files) {
    for (let above = posix.dirname(path); !directories.has(above); above = posix.dirname(above)) directories.add(above);
  }
  return files.length + directories.size <= ENTRIES_LIMIT;
}
