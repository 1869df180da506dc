import type { BigIntStats } from 'node:fs';
import { realpath, stat, statfs } from 'node:fs/promises';
import { dirname } from 'node:path';
import { isErrno } from '@idunn/kernel';
import { hasFileSystem, SHARING_BLOCKS } from '@idunn/kernel/trees';
import { measureTree } from './disk-usage.ts';
import { measureHeadroom } from './headroom.ts';
import { type MeasuredSize, SpaceCounter } from './space-counter.ts';

/**
 * Each kind of item, with the coarser kind that it has among a disk's `contents`. A file with hard links counts for
 * the first kind that has it. So the live data shows its whole size, and a snapshot shows what it adds.
 */
const GROUPS = {
  data: 'data',
  snapshot: 'data',
  replaced: 'data',
  backups: 'backups',
  releases: 'builds',
  tools: 'builds',
  rehearsals: 'data',
  caches: 'builds',
  logs: 'logs',
  other: 'data',
  images: 'images',
  'build-cache': 'build-cache',
} as const;
type ItemKind = keyof typeof GROUPS;
const KINDS = Object.keys(GROUPS);

/** All files of one kind that one service has on a disk. */
export interface MeasuredItem extends MeasuredSize {
  readonly kind: ItemKind;
  /** The service that uses the space, or `null` if it belongs to no single service. */
  readonly target: string | null;
  /** What deleting all of it would free. `null` if that is unknown. */
  readonly ownBytes: number | null;
  /** Whether `idunn prune` deletes it. */
  readonly isPrunable: boolean;
  /** Where replaced data lies, because the operator may have to delete it by hand. */
  readonly paths?: readonly string[];
  /** The size to which Idunn prunes Docker's build cache. */
  readonly limitBytes?: number;
}

/** A file or directory that takes space. */
export interface DiskPlace extends Pick<MeasuredItem, 'kind' | 'target'> {
  readonly path: string;
  /** What its owner reports, which spares the walk. */
  readonly reported?: Omit<MeasuredItem, 'kind' | 'target'>;
}

export const NOT_MEASURED = { bytes: 0, ownBytes: null, isPartial: true, isPrunable: false } as const;

/** A disk as an agent of an earlier version reports it. */
export interface DiskContents {
  readonly mount: string;
  readonly totalBytes: number;
  readonly freeBytes: number;
  readonly contents: readonly (MeasuredSize &
    Pick<MeasuredItem, 'target'> & { readonly kind: (typeof GROUPS)[ItemKind] })[];
}

export interface DiskUse extends DiskContents {
  readonly mayShareBlocks: boolean;
  readonly items: readonly MeasuredItem[];
}

interface FoundPlace extends DiskPlace {
  readonly status: BigIntStats;
  readonly disk: string;
}

/**
 * Measures the paths, and groups them by disk. Nothing counts twice: a path inside another is left out of the outer
 * one, and a file with several links counts once.
 */
export async function measureDisks(places: readonly DiskPlace[], signal: AbortSignal): Promise<DiskUse[]> {
  const found: FoundPlace[] = [];
  for (const place of places) found.push(...(await find(place)));
  const disks: DiskUse[] = [];
  for (const onDisk of Map.groupBy(found, ({ disk }) => disk).values()) {
    const items = await itemsOf(onDisk, signal);
    const [room] = (await measureHeadroom(onDisk.slice(0, 1).map(({ path }) => path))).disks;
    if (room === undefined) continue;
    const { directory, totalBytes, freeBytes } = room;
    // A walk cannot see which blocks two files share.
    const [mount, mayShareBlocks] = [await mountOf(directory), hasFileSystem(await statfs(directory), SHARING_BLOCKS)];
    disks.push({ mount, totalBytes, freeBytes, contents: contentsOf(items), mayShareBlocks, items });
  }
  return disks;
}

/**
 * Resolves a path and finds its disk. The result is empty for a path that does not exist. One that cannot be reached
 * counts as not measured, on its parent's disk.
 */
async function find(place: DiskPlace): Promise<FoundPlace[]> {
  try {
    const path = await realpath(place.path);
    return [{ ...place, path, status: await stat(path, { bigint: true }), disk: await diskOf(path) }];
  } catch (error) {
    const parent = dirname(place.path);
    if (isErrno(error, 'ENOENT', 'ENOTDIR') || parent === place.path) return [];
    return find({ reported: NOT_MEASURED, ...place, path: parent });
  }
}

/** The lists of those that have the same kind and service. */
const byOwner = <T extends { readonly kind: string; readonly target: string | null }>(list: readonly T[]) =>
  [...Map.groupBy(list, ({ kind, target }) => JSON.stringify([kind, target])).values()] as [T, ...T[]][];

const sumOf = (sizes: readonly MeasuredSize[]): MeasuredSize => ({
  bytes: sizes.reduce((sum, { bytes }) => sum + bytes, 0),
  isPartial: sizes.some(({ isPartial }) => isPartial),
});

function contentsOf(items: readonly MeasuredItem[]): DiskContents['contents'] {
  const grouped = byOwner(items.map((item) => ({ ...item, kind: GROUPS[item.kind] })));
  return grouped.map((alike) => ({ kind: alike[0].kind, target: alike[0].target, ...sumOf(alike) }));
}

async function itemsOf(places: readonly FoundPlace[], signal: AbortSignal): Promise<MeasuredItem[]> {
  const items = places.flatMap(({ kind, target, reported }): MeasuredItem[] =>
    reported ? [{ kind, target, ...reported }] : [],
  );
  const toWalk = places.filter(({ reported }) => reported === undefined);
  const byPath = Map.groupBy(toWalk, ({ path }) => path);
  const distinct = [...byPath.values()].flatMap(([place, ...others]) =>
    place ? { ...place, target: others.every(({ target }) => target === place.target) ? place.target : null } : [],
  );
  const counter = new SpaceCounter();
  for (const alike of byOwner(distinct.toSorted((one, other) => KINDS.indexOf(one.kind) - KINDS.indexOf(other.kind)))) {
    const sizes: MeasuredSize[] = [];
    for (const { path, status } of alike) {
      const skips = (below: string, entry: BigIntStats): boolean =>
        byPath.has(below) || (entry.isDirectory() && entry.dev !== status.dev);
      sizes.push(status.isDirectory() ? await measureTree(path, signal, { counter, skips }) : counter.count(status));
      signal.throwIfAborted();
    }
    const { kind, target } = alike[0];
    const isPrunable = kind === 'rehearsals' || kind === 'caches';
    const paths = kind === 'replaced' && { paths: alike.map(({ path }) => path) };
    items.push({ kind, target, ...sumOf(sizes), ownBytes: counter.endGroup(), isPrunable, ...paths });
  }
  return items.filter(({ bytes, isPartial }) => bytes > 0 || isPartial);
}

async function diskOf(path: string): Promise<string> {
  const disk = await statfs(path);
  // Each subvolume of a Btrfs disk has its own device number.
  if (hasFileSystem(disk, ['btrfs'])) return `btrfs ${disk.blocks}`;
  const status = await stat(path);
  // Use the directory's device, because on an overlay file system a file reports the device of its layer.
  return String((status.isDirectory() ? status : await stat(dirname(path))).dev);
}

async function mountOf(path: string): Promise<string> {
  const parent = dirname(path);
  return parent !== path && (await diskOf(parent)) === (await diskOf(path)) ? mountOf(parent) : path;
}
