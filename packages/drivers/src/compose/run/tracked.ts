// Reads what Git tracks at the mounted paths of a release's tree.
import { createHash } from 'node:crypto';
import { lstatSync, readlinkSync } from 'node:fs';
import { lstat, readdir, readlink } from 'node:fs/promises';
import { isAbsolute, join } from 'node:path';
import { digestBytes, isErrno } from '@idunn/kernel';
import { fileChunks } from '@idunn/kernel/helper';
import { keepNewest } from '@idunn/system';

const LINKS_FOLLOWED = 40;
const LISTINGS_REMEMBERED = 64;

/** `directory`, or the kind and the digest of the content: `file:…`, `executable:…` or `link:…`. */
export type TrackedEntry = string;
export const DIRECTORY: TrackedEntry = 'directory';

/** Entries by their path in the tree. A directory comes before what it holds. */
export type TrackedListing = ReadonlyMap<string, TrackedEntry>;

/** Follows the tracked links in a path of the tree. `null` if they lead out of it, or in a circle. */
export function resolveInTree(tree: string, path: string): string | null {
  const [done, left] = [[] as string[], path.split('/')];
  for (let links = 0, name = left.shift(); name !== undefined; name = left.shift()) {
    if (name === '..' && done.pop() === undefined) return null;
    if (name === '' || name === '.' || name === '..') continue;
    const here = join(tree, ...done, name);
    if (!isLink(here)) {
      done.push(name);
      continue;
    }
    const destination = readlinkSync(here);
    if (isAbsolute(destination) || ++links > LINKS_FOLLOWED) return null;
    left.unshift(...destination.split('/'));
  }
  return done.join('/');
}

function isLink(path: string): boolean {
  try {
    return lstatSync(path).isSymbolicLink();
  } catch (error) {
    if (isErrno(error, 'ENOENT', 'ENOTDIR')) return false;
    throw error;
  }
}

export async function fileDigest(path: string): Promise<string> {
  const hash = createHash('sha256');
  for await (const chunk of fileChunks(path)) hash.update(chunk);
  return hash.digest('hex');
}

export const linkEntry = (destination: string): TrackedEntry => `link:${digestBytes(destination).slice(7)}`;

/** The cache of listings. A release never changes, so a deployment reuses the listings of its rehearsal. */
const listings = new Map<string, TrackedListing>();

/** What is tracked at a path without links, and below it. Empty if nothing is. */
export async function trackedAt(tree: string, inTree: string): Promise<TrackedListing> {
  const key = join(tree, inTree);
  const listing = listings.get(key) ?? (await list(tree, inTree, new Map()));
  keepNewest(listings, key, listing, LISTINGS_REMEMBERED);
  return listing;
}

async function list(tree: string, inTree: string, found: Map<string, TrackedEntry>): Promise<TrackedListing> {
  const path = join(tree, inTree);
  const status = await lstat(path).catch((error: unknown) => {
    if (inTree !== '' && isErrno(error, 'ENOENT', 'ENOTDIR')) return null;
    throw error;
  });
  if (status?.isSymbolicLink()) found.set(inTree, linkEntry(await readlink(path)));
  if (status?.isFile()) found.set(inTree, `${status.mode & 0o100 ? 'executable' : 'file'}:${await fileDigest(path)}`);
  if (status?.isDirectory()) {
    found.set(inTree, DIRECTORY);
    for (const name of (await readdir(path)).toSorted()) await list(tree, join(inTree, name), found);
  }
  return found;
}
