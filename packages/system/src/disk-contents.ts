import type { BigIntStats } from 'node:fs';
import { realpath, stat, statfs } from 'node:fs/promises';
import { dirname } from 'node:path';
import { isErrno } from '@idunn/kernel';
import { type MeasuredSize, measureTree, uncountedBytes } from './disk-usage.ts';
import { measureHeadroom } from './headroom.ts';

/** The type that statfs(2) reports for Btrfs. Each subvolume of a Btrfs disk has its own device number. */
const BTRFS = 0x9123683e;

interface Owned {
  readonly kind: 'data' | 'backups' | 'builds' | 'logs' | 'images' | 'build-cache';
  /** The service that uses the space, or `null` if it belongs to no single service. */
  readonly target: string | null;
}

/** A file or directory that takes space. */
export interface DiskPlace extends Owned {
  readonly path: string;
  /** The size that its owner reports, which spares the walk. `null` if the owner does not answer. */
  readonly reportedBytes?: number | null;
}

type Content = Owned & MeasuredSize;

export interface DiskContents {
  readonly mount: string;
  readonly totalBytes: number;
  readonly freeBytes: number;
  readonly contents: readonly Content[];
}

interface FoundPlace extends DiskPlace {
  readonly status: BigIntStats;
  readonly disk: string;
}

/**
 * Measures the places, and groups them by disk. Nothing counts twice: a place inside another is left out of the outer
 * one, and a file with several links belongs to the first place that has it.
 */
export async function measureDisks(places: readonly DiskPlace[], signal: AbortSignal): Promise<DiskContents[]> {
  const found: FoundPlace[] = [];
  for (const place of places) found.push(...(await find(place)));
  const disks: DiskContents[] = [];
  for (const onDisk of Map.groupBy(found, ({ disk }) => disk).values()) {
    const contents = await contentsOf(onDisk, signal);
    const [room] = (await measureHeadroom(onDisk.slice(0, 1).map(({ path }) => path))).disks;
    if (room === undefined) continue;
    const { directory, totalBytes, freeBytes } = room;
    disks.push({ mount: await mountOf(directory), totalBytes, freeBytes, contents });
  }
  return disks;
}

/**
 * Finds a place's real path and disk. The result is empty for a place that does not exist. One that cannot be reached
 * counts as not measured, on its parent's disk.
 */
async function find(place: DiskPlace): Promise<FoundPlace[]> {
  try {
    const path = await realpath(place.path);
    return [{ ...place, path, status: await stat(path, { bigint: true }), disk: await diskOf(path) }];
  } catch (error) {
    const parent = dirname(place.path);
    if (isErrno(error, 'ENOENT', 'ENOTDIR') || parent === place.path) return [];
    return find({ reportedBytes: null, ...place, path: parent });
  }
}

async function contentsOf(places: readonly FoundPlace[], signal: AbortSignal): Promise<Content[]> {
  const contents = new Map<string, Content>();
  const add = ({ kind, target }: Owned, size: MeasuredSize): void => {
    const key = JSON.stringify([kind, target]);
    const before = contents.get(key) ?? { bytes: 0, isPartial: false };
    const isPartial = before.isPartial || size.isPartial;
    contents.set(key, { kind, target, bytes: before.bytes + size.bytes, isPartial });
  };
  for (const { reportedBytes, ...place } of places) {
    if (reportedBytes !== undefined) add(place, { bytes: reportedBytes ?? 0, isPartial: reportedBytes === null });
  }
  const toWalk = places.filter(({ reportedBytes }) => reportedBytes === undefined);
  const byPath = Map.groupBy(toWalk, ({ path }) => path);
  const linked = new Set<bigint>();
  for (const [place, ...others] of byPath.values()) {
    if (place === undefined) continue;
    const { kind, target, path, status } = place;
    const skips = (below: string, entry: BigIntStats): boolean =>
      byPath.has(below) || (entry.isDirectory() && entry.dev !== status.dev);
    const size = status.isDirectory()
      ? await measureTree(path, signal, { linked, skips })
      : { bytes: uncountedBytes(status, linked), isPartial: false };
    signal.throwIfAborted();
    add({ kind, target: others.every((other) => other.target === target) ? target : null }, size);
  }
  return [...contents.values()].filter(({ bytes, isPartial }) => bytes > 0 || isPartial);
}

async function diskOf(path: string): Promise<string> {
  const { type, blocks } = await statfs(path);
  if (type >>> 0 === BTRFS) return `btrfs ${blocks}`;
  const status = await stat(path);
  // Use the directory's device, because on an overlay file system a file reports the device of its layer.
  return String((status.isDirectory() ? status : await stat(dirname(path))).dev);
}

async function mountOf(path: string): Promise<string> {
  const parent = dirname(path);
  return parent !== path && (await diskOf(parent)) === (await diskOf(path)) ? mountOf(parent) : path;
}
