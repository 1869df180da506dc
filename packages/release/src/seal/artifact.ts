import { posix } from 'node:path';
import { digestJson } from '@idunn/kernel';
import type { ArtifactFile, SealedArtifact } from '../model/sealed-release.ts';

/**
 * Builds an artifact from its files. They are sorted by path, so the digest does not depend on directory listing order.
 */
export function sealedArtifact(
  id: string,
  kind: SealedArtifact['kind'],
  files: readonly ArtifactFile[],
): SealedArtifact {
  const sorted = files.toSorted((left, right) => (left.path < right.path ? -1 : Number(left.path > right.path)));
  return { id, kind, digest: digestJson({ kind, files: sorted }), files: sorted };
}

/**
 * Finds a file by path, following links to it or to any parent directory. npm's entries in `node_modules/.bin` are such
 * links, and so is each package that pnpm installs.
 */
export function regularFile(files: readonly ArtifactFile[], path: string, links = 0): ArtifactFile | null {
  if (links > LINKS) return null;
  const names = path.split('/');
  let here = '';
  for (const [at, name] of names.entries()) {
    // No earlier path component is a link, so `..` can be resolved lexically.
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

/** The maximum number of links that the kernel follows. */
const LINKS = 40;
