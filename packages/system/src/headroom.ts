import { statfs } from 'node:fs/promises';
import { type AvailableMemory, availableMemory } from './memory.ts';

export interface DiskUsage {
  readonly directory: string;
  readonly freeBytes: number;
  /** The used plus the free bytes, without the blocks that are reserved for root, as `df` counts. */
  readonly totalBytes: number;
  /** The share of inodes that are free, from 0 to 1. */
  readonly freeInodes: number;
}

export interface Headroom {
  readonly disks: readonly DiskUsage[];
  readonly memory: AvailableMemory | null;
}

/** Names each disk by the first of its directories. It leaves out one that cannot be read or has no limit. */
export async function measureHeadroom(directories: readonly string[]): Promise<Headroom> {
  const disks = new Map<string, DiskUsage>();
  for (const directory of directories) {
    const { type, blocks, bfree, bavail, bsize, files, ffree } = (await statfs(directory).catch(() => null)) ?? NO_DISK;
    const [freeBytes, totalBytes] = [bavail * bsize, (blocks - bfree + bavail) * bsize];
    const disk = { directory, freeBytes, totalBytes, freeInodes: files === 0 ? 1 : ffree / files };
    // Two file systems may have one size, so the fuller one stands for both.
    const id = `${type} ${blocks}`;
    if (totalBytes > 0 && freeBytes < (disks.get(id)?.freeBytes ?? Infinity) * 0.9) disks.set(id, disk);
  }
  return { disks: [...disks.values()], memory: availableMemory() };
}

const NO_DISK = { type: 0, blocks: 0, bfree: 0, bavail: 0, bsize: 0, files: 0, ffree: 0 } as const;
