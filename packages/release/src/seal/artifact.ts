import { posix } from 'node:path';
import { digestJson } from '@idunn/kernel';
import type { ArtifactFile, SealedArtifact } from '../model/sealed-release.ts';

/** An artifact from its files: sorted by path, so that the digest does not depend on how a disk lists them. */
export function sealedArtifact(
  id: string,
  kind: SealedArtifact['kind'],
  files: readonly ArtifactFile[],
): SealedArtifact {
  const sorted = files.toSorted((left, right) => (left.path < right.path ? -1 : Number(left.path > right.path)));
  return { id, kind, digest: digestJson({ kind, files: sorted }), files: sorted };
}

/** A file by its path, through the links that may lead to it: what npm names in `node_modules/.bin` is one. */
export function regularFile(files: readonly ArtifactFile[], path: string, links = 0): ArtifactFile | null {
  const file = files.find((one) => one.path === path);
  if (file === undefined || links > LINKS) return null;
  return file.link === undefined ? file : regularFile(files, posix.join(posix.dirname(path), file.link), links + 1);
}

/** As many as the kernel follows. */
const LINKS = 40;
