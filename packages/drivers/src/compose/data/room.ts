import { type Stats, statfsSync } from 'node:fs';
import { basename, dirname } from 'node:path';
import { bytesForCopiesAtSync, type FileSystem, freeBytesAtSync, hasFileSystem } from '@idunn/kernel/trees';
import { roomOf } from '@idunn/stores/copy/sparse';
import { type LinkRules, linkableFiles, type NameFilter, type PassOrders, walkTree } from '@idunn/stores/exact';
import type { MirrorPaths, NoSpace } from './orders.ts';

/** What any copy leaves free for the running containers, even one that is deleted soon. */
export const SPARE_BYTES = 128 * 1_024 ** 2;
const BLOCK_BYTES = 4_096;
/** The file systems on which a copy may need no room at all. */
const CLONING: readonly FileSystem[] = ['xfs', 'btrfs', 'bcachefs'];

/** What a copy that stays must leave free on the disk of a directory, so that the apps have room to grow. */
export const roomToGrowAt = (directory: string): number =>
  Math.max(SPARE_BYTES, freeBytesAtSync(directory) - bytesForCopiesAtSync(directory));

/** The files that a copy does not copy. */
export interface Uncopied {
  readonly rules?: LinkRules | undefined;
  readonly leftOut?: PassOrders['leftOut'];
}

/** The room that a copy of a data directory takes. */
export function roomOfTree(directory: string, { rules, leftOut }: Uncopied = {}): number {
  const roomOfAll = (entries: Iterable<{ readonly status: Stats }>): number => {
    let bytes = 0;
    for (const { status } of entries) bytes += Math.ceil(roomOf(status) / BLOCK_BYTES) * BLOCK_BYTES;
    return bytes;
  };
  const namesIn: NameFilter = (path, names) =>
    names.filter((name) => leftOut?.get(path.slice(basename(directory).length))?.has(name) !== true);
  const linkedBytes = rules === undefined ? 0 : roomOfAll(linkableFiles(directory, rules));
  return roomOfAll(walkTree(dirname(directory), basename(directory), namesIn)) - linkedBytes;
}

function mayShareBlocks(directories: readonly string[]): boolean {
  const disks = directories.map((directory) => statfsSync(directory));
  return new Set(disks.map(({ type }) => type)).size === 1 && disks.every((disk) => hasFileSystem(disk, CLONING));
}

/**
 * Checks that a copy fits on the disk. This measures both trees, so it is only for a copy without an index. Any other
 * copy stops by itself before the disk is full.
 */
export function whyNoRoom({ from, to }: MirrorPaths, spareBytes: number, uncopied?: Uncopied): NoSpace | null {
  if (mayShareBlocks([from, dirname(to)])) return null;
  const neededBytes = roomOfTree(from, uncopied) - roomOfTree(to, uncopied) + spareBytes;
  const freeBytes = freeBytesAtSync(dirname(to));
  return neededBytes > freeBytes ? { kind: 'no-space', neededBytes, freeBytes } : null;
}
