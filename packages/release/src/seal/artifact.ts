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

/**
 * A file by its path, through the links that may lead to it or to a directory above it. What npm names in
 * `node_modules/.bin` is such a link, and so is each package that pnpm installs.
 */
export function regularFile(files: readonly ArtifactFile[], path: string, links = 0): ArtifactFile | null {
  if (links > LINKS) return null;
  const names = path.split('/');
  let here = '';
  for (const [at, name] of names.entries()) {
    // No name before this one is a link, so `..` means what it says.
    here = path === '' ? '' : posix.join(here, name);
    const file = files.find((one) => one.path === here);
    if (file === undefined) continue;
    const rest = names.slice(at + 1);
    if (file.link === undefined) return rest.length === 0 ? file : null;
    if (posix.isAbsolute(file.link)) return null;
    return regularFile(files, [posix.dirname(here), file.link, ...rest].join('/'), links + 1);
  }
  return null;
}

/** As many as the kernel follows. */
const LINKS = 40;
