import { mkdir, readFile, rename, stat, utimes, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { AnyPlan } from '@idunn/config';
import { canonicalJson, type Digest, digestBytes } from '@idunn/kernel';
import { z } from 'zod';
import { absentAsNull, namesIfDirectory, removeTree } from '../adapters/files.ts';
import type { TreeListing } from './listing.ts';

/** How many results are kept per step, so switching back and forth between two lockfiles stays fast. */
export const ENTRIES_PER_STEP = 3;

/** Written last. Without it, a directory is not an entry (F27). Its modification time is the entry's last use. */
const RECORD = 'entry.json';
const LISTING = 'listing.json';
const TREE = 'tree';

const recordSchema = z.strictObject({
  key: z.string(),
  step: z.string(),
  clearedBy: z.string().nullable(),
  bytes: z.int(),
  listing: z.string(),
});
type EntryRecord = z.infer<typeof recordSchema>;

/** A step's result: the tree that it ran in, and its outputs there. */
export interface CacheEntry {
  readonly tree: string;
  readonly listing: TreeListing;
}

const placeOf = (directory: string, key: Digest): string => join(directory, key.slice('sha256:'.length));

/**
 * Opens the entry for a key in a target's directory, and marks it as used. Returns `null` unless its record and listing
 * are intact. Nothing here is synced to disk, because every copy of an entry verifies each file against the listing.
 */
export async function openEntry(directory: string, key: Digest, nowMs: number): Promise<CacheEntry | null> {
  const place = placeOf(directory, key);
  const record = await recordIn(place);
  const text = await readFile(join(place, LISTING), 'utf8').catch(absentAsNull);
  if (record?.key !== key || text === null || digestBytes(text) !== record.listing) return null;
  await utimes(join(place, RECORD), nowMs / 1_000, nowMs / 1_000);
  return { tree: join(place, TREE), listing: JSON.parse(text) as TreeListing };
}

/** Moves a tree into the cache, where no step can reach it. Replaces any existing entry for the key. */
export async function keepEntry(
  directory: string,
  about: Omit<EntryRecord, 'listing'> & { readonly key: Digest },
  { tree, listing }: CacheEntry,
): Promise<void> {
  const place = placeOf(directory, about.key);
  await removeTree(place);
  await mkdir(place, { recursive: true, mode: 0o700 });
  await rename(tree, join(place, TREE));
  const text = canonicalJson(listing);
  await writeFile(join(place, LISTING), text);
  await writeFile(join(place, RECORD), canonicalJson({ ...about, listing: digestBytes(text) }));
}

/** Deletes incomplete entries, entries that the plan cannot use, and the least recently used ones beyond the limits. */
export async function evictEntries(directory: string, { steps, cacheClearedBy }: AnyPlan): Promise<void> {
  const found: (EntryRecord & { readonly place: string; readonly usedMs: number })[] = [];
  for (const name of await namesIfDirectory(directory)) {
    const place = join(directory, name);
    const record = await recordIn(place);
    if (record?.clearedBy !== (cacheClearedBy ?? null)) await removeTree(place);
    else found.push({ ...record, place, usedMs: (await stat(join(place, RECORD))).mtimeMs });
  }
  const kept: EntryRecord[] = [];
  for (const entry of found.toSorted((left, right) => right.usedMs - left.usedMs)) {
    const cache = steps.find(({ id }) => id === entry.step)?.cache;
    const bytes = kept.reduce((sum, one) => sum + one.bytes, entry.bytes);
    const siblings = kept.filter(({ step }) => step === entry.step).length;
    if (cache !== undefined && bytes <= cache.limitBytes && siblings < ENTRIES_PER_STEP) kept.push(entry);
    else await removeTree(entry.place);
  }
}

async function recordIn(place: string): Promise<EntryRecord | null> {
  const text = await readFile(join(place, RECORD), 'utf8').catch(absentAsNull);
  try {
    return recordSchema.parse(JSON.parse(text ?? ''));
  } catch {
    return null;
  }
}
