// Keeps release records small. If an artifact has very many files, their list is stored in a file of its own, and the
// record names only the files that decisions look up.

import { posix } from 'node:path';
import type { AnyPlan, ArtifactFile, SealedArtifact, SealedRelease } from '@idunn/config';
import { regularFile } from '@idunn/config/model/artifact';
import { isStaticPlan } from '@idunn/config/model/site';
import { ERROR_PAGE_NAMES } from '@idunn/config/plan/error-pages';

/** A record or a provenance statement names at most this many files of an artifact. */
export const LONG_LIST_FILES = 2_000;

export const hasLongList = ({ files }: SealedArtifact): boolean => files.length > LONG_LIST_FILES;

/** The name of a long list as a subject of the provenance. The release holds it compressed, as `<name>.zst`. */
export const listName = (artifact: string): string => `${artifact}.files.json`;

/** Returns the release as its records store it: each long list of files is reduced to the files that the plan names. */
export function abridged<R extends Pick<SealedRelease, 'artifacts' | 'longLists'>>(release: R): R {
  const { longLists = [] } = release;
  const artifacts = release.artifacts.map((artifact) => ({
    ...artifact,
    files: longLists.find(({ id }) => id === artifact.id)?.named ?? artifact.files,
  }));
  return { ...release, artifacts };
}

export function longListsOf(plan: AnyPlan, artifacts: readonly SealedArtifact[]): Pick<SealedRelease, 'longLists'> {
  const longLists = artifacts.filter(hasLongList).map((artifact) => ({
    id: artifact.id,
    files: artifact.files.length,
    bytes: artifact.files.reduce((sum, { bytes }) => sum + bytes, 0),
    named: namedFiles(plan, artifact),
  }));
  return longLists.length === 0 ? {} : { longLists };
}

/** The files that decisions look up in a record: programs, contract documents, error pages, and the links to them. */
function namedFiles(plan: AnyPlan, { id, files }: SealedArtifact): readonly ArtifactFile[] {
  if (isStaticPlan(plan)) return [];
  const { contracts = [], errorPages, launch } = plan;
  const paths = pathsIn(plan, id);
  if (errorPages?.artifact === id) {
    paths.push(...ERROR_PAGE_NAMES.map((name) => posix.join(errorPages.path, `${name}.html`)));
  }
  for (const { path: top } of contracts.filter(({ artifact }) => artifact === id)) {
    for (const { path } of files) if (top === '' || path.startsWith(`${top}/`)) paths.push(path);
  }
  const named = new Set<ArtifactFile>();
  for (const path of new Set(paths)) regularFile(files, path, (file) => named.add(file));
  // One file of the working directory is kept, so that the record shows that the directory exists.
  const inside = launch.cwd?.artifact === id && files.find(({ path }) => path.startsWith(`${launch.cwd?.path}/`));
  return files.filter((file) => named.has(file) || file === inside);
}

/**
 * Collects the paths of one artifact that a plan names. A generic search finds them all, because every part of a plan
 * names a sealed file by `artifact` and `path`.
 */
function pathsIn(part: unknown, artifact: string): string[] {
  if (typeof part !== 'object' || part === null) return [];
  const direct = 'artifact' in part && part.artifact === artifact && 'path' in part ? [String(part.path)] : [];
  return [...direct, ...Object.values(part).flatMap((inner) => pathsIn(inner, artifact))];
}
