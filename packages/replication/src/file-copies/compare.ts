import { pinSync } from '@idunn/kernel/ownership';
import { type BlobBucket, KEYS } from '@idunn/region';
import type { StorePlace } from '../copies/store-copier.ts';
import { digestAt } from './digests.ts';
import { filesOf, found, type ListEntry } from './lists.ts';
import { bytesOf, type Found, scan, shown } from './scan.ts';

/**
 * Describes the first difference between a tree and a list, or returns `null`. Reads every byte of the tree, and checks
 * that the bucket has every blob. Nothing may write to the tree meanwhile.
 */
export async function compare(
  bucket: BlobBucket,
  store: StorePlace,
  directory: string,
  entries: readonly ListEntry[],
): Promise<string | null> {
  using top = pinSync(directory);
  // The store's own directory changes its mode with its owner, so it is not compared.
  const listed = new Map(entries.slice(1).map((entry) => [entry.path, entry]));
  for (const local of top === null ? [] : (await scan(top, { inner: store.inner })).slice(1)) {
    const entry = listed.get(local.path);
    if (entry === undefined) return `${shown(local.path)} is not in the copy`;
    const digest = local.kind === 'file' ? await digestAt(bytesOf(directory, local.path), local.size) : undefined;
    const difference = differenceOf(entryOf(local, digest), entry);
    if (difference !== null) return `${shown(local.path)} ${difference}`;
    listed.delete(local.path);
  }

  const [unmatched] = listed.keys();
  if (unmatched !== undefined) return `${shown(unmatched)} is only in the copy`;
  const blobs = found(await bucket.list(KEYS.blobs(store.service))) ?? [];
  const sizes = new Map(blobs.map(({ key, bytes }) => [key, bytes]));
  const lost = filesOf(entries).find(({ blob, size }) => sizes.get(blob) !== size);
  return lost === undefined ? null : `the bucket lacks the bytes of ${shown(lost.path)}`;
}

/** Converts an entry found on the disk into a list entry. The bucket key of a file's content is left empty. */
export function entryOf({ kind, path, mode, size, modifiedMs, target }: Found, digest = ''): ListEntry {
  if (kind === 'file') return { kind, path, mode, size, modifiedMs, digest, blob: '' };
  return kind === 'link' ? { kind, path, target } : { kind, path, mode };
}

/** Describes how `actual` differs from `expected`, or returns `null` if they are equal. */
export function differenceOf(actual: ListEntry, expected: ListEntry): string | null {
  if (actual.kind === 'link' && expected.kind === 'link')
    return actual.target === expected.target ? null : 'leads elsewhere';
  if (actual.kind === 'file' && expected.kind === 'file') {
    if (actual.digest !== expected.digest) return 'has other bytes';
    if (actual.modifiedMs !== expected.modifiedMs) return 'has another time';
  } else if (actual.kind !== 'directory' || expected.kind !== 'directory')
    return `is a ${actual.kind}, not a ${expected.kind}`;
  return actual.mode === expected.mode ? null : 'has another mode';
}
