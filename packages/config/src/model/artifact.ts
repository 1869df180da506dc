import { posix } from 'node:path';
import { digestBytes } from '@idunn/kernel';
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
  return { id, kind, digest: digestBytes(listText({ kind, files: sorted })), files: sorted };
}

/**
 * The text from which an artifact's digest is computed. `canonicalJson` would give the same text, but takes ten times
 * as long for a long list.
 */
export const listText = ({ kind, files }: Pick<SealedArtifact, 'kind' | 'files'>): string =>
  JSON.stringify({
    files: files.map(({ bytes, digest, executable, link, path }) => ({ bytes, digest, executable, link, path })),
    kind,
  });

/**
 * Finds a file by path, following links to it or to any parent directory. npm's entries in `node_modules/.bin` are such
 * links, and so is each package that pnpm installs. `onVisit` is called for each link on the way, and for the file.
 */
export function regularFile(
  files: readonly ArtifactFile[],
  path: string,
  onVisit?: (file: ArtifactFile) => unknown,
  linksFollowed = 0,
): ArtifactFile | null {
  if (linksFollowed > LINKS_LIMIT) return null;
  const names = path.split('/');
  let currentPath = '';
  for (const [index, name] of names.entries()) {
    // No earlier path component is a link, so `..` can be resolved lexically.
    currentPath = path === '' ? '' : posix.join(currentPath, name);
    const file = files.find((entry) => entry.path === currentPath);
    if (file === undefined) continue;
    onVisit?.(file);
    const rest = names.slice(index + 1);
    if (file.link === undefined) return rest.length === 0 ? file : null;
    if (posix.isAbsolute(file.link)) return null;
    return regularFile(files, [posix.dirname(currentPath), file.link, ...rest].join('/'), onVisit, linksFollowed + 1);
  }
  return null;
}

/** The maximum number of links that the kernel follows. */
const LINKS_LIMIT = 40;
