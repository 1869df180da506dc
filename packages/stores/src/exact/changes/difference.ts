// Compares a tree with a catalog whose digests were all computed from packs.
import { closeSync, constants, openSync } from 'node:fs';
import { nextData } from '../blocks.ts';
import { type RawPath, rawPath, readable } from '../names.ts';
import type { BlockCatalog } from './catalog.ts';
import { BLOCK_BYTES, SEGMENT_BLOCKS } from './format.ts';
import { entryOf, readBlocks, type SeenEntry, TreeReader } from './tree.ts';

/** Describes the first difference, or returns `null`. Times do not count. */
export function firstDifference(catalog: BlockCatalog, top: string, comparesOwners: boolean): string | null {
  const reader = new TreeReader(rawPath(top));
  const fields = ['kind', 'size', 'target', 'mode', ...(comparesOwners ? (['uid', 'gid'] as const) : [])] as const;
  const name = (path: RawPath): string => readable(path.slice(1));

  function inDirectory(path: RawPath): string | null {
    const [present, directories] = [new Set<RawPath>(), [] as RawPath[]];
    for (const seen of reader.inside(path)) {
      const [ours, theirs] = [entryOf(seen), catalog.entry(seen.path)];
      if (theirs === undefined) return `the copy lacks ${name(seen.path)}`;
      const field = fields.find((one) => ours[one] !== theirs[one]);
      if (field !== undefined) return `${name(seen.path)} has another ${field}`;
      if (ours.kind === 'file' && !hasStoredBytes(catalog, seen)) return `${name(seen.path)} has other bytes`;
      if (ours.kind === 'directory') directories.push(seen.path);
      present.add(seen.path);
    }
    const [surplus] = catalog.children(path, (child) => !present.has(child));
    if (surplus !== undefined) return `only the copy has ${name(surplus)}`;
    for (const directory of directories) {
      const difference = inDirectory(directory);
      if (difference !== null) return difference;
    }
    return null;
  }

  return reader.look('')?.status.isDirectory() === true ? inDirectory('') : 'it is not a directory';
}

function hasStoredBytes(catalog: BlockCatalog, { path, file, status: { size } }: SeenEntry): boolean {
  using files = new DisposableStack();
  const descriptor = files.adopt(openSync(file, constants.O_RDONLY | constants.O_NOFOLLOW), closeSync);
  const blocks = Math.ceil(size / BLOCK_BYTES);
  for (let first = 0; first < blocks; first += SEGMENT_BLOCKS) {
    const { segment } = catalog.segment(path, first / SEGMENT_BLOCKS);
    const end = Math.min(blocks, first + SEGMENT_BLOCKS);
    if (segment.length === 0 && nextData(descriptor, first * BLOCK_BYTES, size) >= end * BLOCK_BYTES) continue;
    const digests: bigint[] = [];
    readBlocks(descriptor, { first, end, size }, (_, digest) => digests.push(digest));
    if (digests.some((digest, block) => digest !== segment.digestAt(block))) return false;
  }
  return true;
}
