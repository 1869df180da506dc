// Finds the uploaded files that a container may write. They lie in the data like tracked files, so the writes are kept.
import { digestBytes } from '@idunn/kernel';
import { mountModeOf } from '@idunn/kernel/text';
import type { LoadedProject, WritableUpload, WritableUploads } from '../ports.ts';
import { below } from './storage.ts';
import { resolveInTree, type TrackedEntry, type TrackedListing, trackedAt } from './tracked.ts';

interface SplitUploads {
  /** These stay in memory, so no backup holds them. */
  readonly uploads: LoadedProject['uploads'];
  readonly writableUploads: WritableUploads;
}

export function splitUploads(tree: string, { uploads, writable = [], modes = {} }: LoadedProject): SplitUploads {
  const [inMemory, writableUploads] = [new Map(uploads), new Map<string, WritableUpload>()];
  for (const [path, content] of uploads) {
    const [resolved, mode] = [resolveInTree(tree, path), modes[path]];
    if (!writable.includes(path) || resolved === null) continue;
    inMemory.delete(path);
    writableUploads.set(resolved, { content, ...(mode !== undefined && { mode: mountModeOf(mode) }) });
  }
  return { uploads: inMemory, writableUploads };
}

export const fileEntry = (content: Buffer): TrackedEntry => `file:${digestBytes(content).slice(7)}`;

/** What Idunn puts at a mounted path and below it: the tracked files, and the writable uploads. */
export async function providedAt(tree: string, inTree: string, uploads?: WritableUploads): Promise<TrackedListing> {
  const listing = new Map(await trackedAt(tree, inTree));
  for (const [path, { content }] of uploads ?? [])
    if (below(inTree, path) !== null) listing.set(path, fileEntry(content));
  return listing;
}
