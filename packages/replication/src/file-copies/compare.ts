import { pinSync } from '@idunn/kernel/ownership';
import { type BlobBucket, KEYS } from '@idunn/region';
import type { StorePlace } from '../copies/store-copier.ts';
import { digestAt } from './digests.ts';
import { filesOf, found, type ListEntry } from './lists.ts';
import { differenceOf } from './mirror.ts';
import { bytesOf, scan, shown } from './scan.ts';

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
  for (const one of top === null ? [] : (await scan(top, { inner: store.inner })).slice(1)) {
    const entry = listed.get(one.path);
    if (entry === undefined) return `${shown(one.path)} is not in the copy`;
    const digest = one.kind === 'file' ? await digestAt(bytesOf(directory, one.path), one.size) : undefined;
    const difference = differenceOf(one, digest, entry);
    if (difference !== null) return `${shown(one.path)} ${difference}`;
    listed.delete(one.path);
  }
  const [only] = listed.keys();
  if (only !== undefined) return `${shown(only)} is only in the copy`;
  const blobs = found(await bucket.list(KEYS.blobs(store.service))) ?? [];
  const sizes = new Map(blobs.map(({ key, bytes }) => [key, bytes]));
  const lost = filesOf(entries).find(({ blob, size }) => sizes.get(blob) !== size);
  return lost === undefined ? null : `the bucket lacks the bytes of ${shown(lost.path)}`;
}
