import { statfsSync } from 'node:fs';
import { basename, dirname } from 'node:path';
import { freeBytesAtSync } from '@idunn/kernel/trees';
import { roomOf } from '@idunn/stores/copy/sparse';
import { walkTree } from '@idunn/stores/exact';
import type { MirrorPaths, NoSpace } from './orders.ts';

/** What a copy leaves free for the running containers. */
export const SPARE_BYTES = 128 * 1_024 ** 2;
const BLOCK_BYTES = 4_096;
/** XFS, Btrfs and bcachefs, on which a copy may need no room at all. */
const SHARING_TYPES = [0x58465342, 0x9123683e, 0xca451a4e];

export function roomOfTree(directory: string): number {
  let bytes = 0;
  for (const { status } of walkTree(dirname(directory), basename(directory)))
    bytes += Math.ceil(roomOf(status) / BLOCK_BYTES) * BLOCK_BYTES;
  return bytes;
}

function mayShareBlocks(directories: readonly string[]): boolean {
  const types = new Set(directories.map((directory) => statfsSync(directory).type));
  return types.size === 1 && SHARING_TYPES.some((type) => types.has(type));
}

/**
 * Checks that a copy fits on the disk. This measures both trees, so it is only for a copy without an index. Any other
 * copy stops by itself before the disk is full.
 */
export function whyNoRoom({ from, to }: MirrorPaths, spareBytes: number): NoSpace | null {
  if (mayShareBlocks([from, dirname(to)])) return null;
  const [neededBytes, freeBytes] = [roomOfTree(from) - roomOfTree(to) + spareBytes, freeBytesAtSync(dirname(to))];
  return neededBytes > freeBytes ? { kind: 'no-space', neededBytes, freeBytes } : null;
}
