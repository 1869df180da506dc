import type { BigIntStats } from 'node:fs';
import { lstat, opendir } from 'node:fs/promises';
import { join } from 'node:path';
import { isErrno } from '@idunn/kernel';

/** A walk ends after so many entries. */
const ENTRY_LIMIT = 1_000_000;
const BLOCK_BYTES = 512;

interface WalkOptions {
  readonly limit?: number;
  /** The files with several links that have been counted. Walks that share this set count each file once. */
  readonly linked?: Set<bigint>;
  readonly skips?: (path: string, status: BigIntStats) => boolean;
  readonly own?: OwnBytes;
}

export interface MeasuredSize {
  readonly bytes: number;
  /** Whether part of the tree could not be measured. */
  readonly isPartial: boolean;
}

/** The size of the whole tree, or `null` if that cannot be told. */
export async function diskUsage(root: string, signal: AbortSignal): Promise<number | null> {
  const { bytes, isPartial } = await measureTree(root, signal);
  return isPartial ? null : bytes;
}

/**
 * The space that the files below `root` take, as `du` counts it. It follows no link below `root`, and has one call in
 * flight, so that it never competes with the service for the disk.
 */
export async function measureTree(root: string, signal: AbortSignal, options: WalkOptions = {}): Promise<MeasuredSize> {
  const { limit = ENTRY_LIMIT, linked = new Set<bigint>(), skips, own } = options;
  let [bytes, entries, isPartial] = [0, 0, false];
  const directories = [root];
  for (let directory = directories.pop(); directory !== undefined; directory = directories.pop()) {
    try {
      for await (const entry of await opendir(directory)) {
        if (++entries > limit || signal.aborted) return { bytes, isPartial: true };
        const path = join(directory, entry.name);
        // The service may delete a file meanwhile.
        const status = await lstat(path, { bigint: true }).catch(() => null);
        if (status === null || skips?.(path, status)) continue;
        if (status.isDirectory()) directories.push(path);
        bytes += uncountedBytes(status, linked);
        own?.add(status);
      }
    } catch (error) {
      const isSkipped = isErrno(error, 'ENOENT', 'ENOTDIR') || directory === join(root, 'lost+found');
      if (directory === root || !isSkipped) isPartial = true;
    }
  }
  return { bytes, isPartial };
}

const hasSeveralNames = (status: BigIntStats): boolean => status.nlink > 1n && !status.isDirectory();
/** The inode goes into the low bits, because V8 hashes only those. */
const fileOf = ({ dev, ino }: BigIntStats): bigint => (dev << 64n) | ino;
const bytesOf = ({ blocks }: BigIntStats): number => Number(blocks) * BLOCK_BYTES;

/** The space of one entry, or 0 if `linked` has it under another name. */
export function uncountedBytes(status: BigIntStats, linked: Set<bigint>): number {
  if (hasSeveralNames(status)) {
    if (linked.has(fileOf(status))) return 0;
    linked.add(fileOf(status));
  }
  return bytesOf(status);
}

/** Sums what deleting some entries would free. A file with hard links counts only if all its names are among them. */
export class OwnBytes {
  readonly #unseenNames = new Map<bigint, number>();
  bytes = 0;

  add(status: BigIntStats): void {
    if (hasSeveralNames(status)) {
      const file = fileOf(status);
      const unseen = (this.#unseenNames.get(file) ?? Number(status.nlink)) - 1;
      if (unseen > 0) return void this.#unseenNames.set(file, unseen);
      this.#unseenNames.delete(file);
    }
    this.bytes += bytesOf(status);
  }
}
