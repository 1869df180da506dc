import type { BigIntStats } from 'node:fs';
import { lstat, opendir } from 'node:fs/promises';
import { join } from 'node:path';
import { isErrno } from '@idunn/kernel';
import { type MeasuredSize, SpaceCounter } from './space-counter.ts';

/** A walk ends after so many entries. */
const ENTRY_LIMIT = 1_000_000;

interface WalkOptions {
  readonly limit?: number;
  /** Walks that share a counter count each file once. */
  readonly counter?: SpaceCounter;
  readonly skips?: (path: string, status: BigIntStats) => boolean;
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
  const { limit = ENTRY_LIMIT, counter = new SpaceCounter(), skips } = options;
  let [bytes, entries, isPartial] = [0, 0, false];
  // These paths have one character for each byte, because a file's name need not be UTF-8.
  const top = Buffer.from(root).toString('latin1');
  // The root's own directories go first. So the limit may cut a backup's tree of links short, but misses no archive.
  const [first, deeper] = [[top], [] as string[]];
  for (let directory = first.pop(); directory !== undefined; directory = first.pop() ?? deeper.pop()) {
    try {
      for await (const entry of await opendir(Buffer.from(directory, 'latin1'), { encoding: 'latin1' })) {
        if (++entries > limit || signal.aborted) return { bytes, isPartial: true };
        const path = join(directory, entry.name);
        const file = Buffer.from(path, 'latin1');
        // The service may delete a file meanwhile.
        const status = await lstat(file, { bigint: true }).catch(() => null);
        if (status === null || skips?.(file.toString(), status)) continue;
        if (status.isDirectory()) (directory === top ? first : deeper).push(path);
        const added = counter.count(status);
        bytes += added.bytes;
        isPartial ||= added.isPartial;
      }
    } catch (error) {
      const isSkipped = isErrno(error, 'ENOENT', 'ENOTDIR') || directory === join(top, 'lost+found');
      if (directory === top || !isSkipped) isPartial = true;
    }
  }
  return { bytes, isPartial };
}
