// Reads how much more an ordinary user can write to a file system. Each function throws if the path cannot be read.
import { type StatsFs, statfsSync } from 'node:fs';
import { statfs } from 'node:fs/promises';

/** What is free on a file system. A figure is `Infinity` if the file system has no limit for it. */
export interface FreeRoom {
  readonly bytes: number;
  readonly inodes: number;
  /** The size of one block. */
  readonly blockBytes: number;
}

const freeBytesOf = ({ bavail, bsize }: StatsFs): number => bavail * bsize;

/** A file system without a limit reports a total of 0. */
const freeRoomOf = (disk: StatsFs): FreeRoom => ({
  bytes: disk.blocks > 0 ? freeBytesOf(disk) : Infinity,
  inodes: disk.files > 0 ? disk.ffree : Infinity,
  blockBytes: disk.bsize,
});

/** The free bytes as the file system reports them. The figure is always finite, so it can go into JSON. */
export const freeBytesAt = (path: string): Promise<number> => statfs(path).then(freeBytesOf);
export const freeBytesAtSync = (path: string): number => freeBytesOf(statfsSync(path));

/** Copies leave this share of a disk for the apps to grow into, but no more than `mostBytes`. */
const ROOM_TO_GROW = { share: 0.1, mostBytes: 5 * 1_024 ** 3 } as const;
/** A disk that is fuller than that must not end all backups, so a copy may still take this share of what is free. */
const SMALL_SHARE = 0.1;

/**
 * How much a snapshot or a backup may add to a disk, and still leave the apps room to grow. `freedBytes` are in use
 * now, and will be free by the end of that work.
 */
export function bytesForCopiesAtSync(path: string, freedBytes = 0): number {
  const disk = statfsSync(path);
  const freeBytes = freeBytesOf(disk) + freedBytes;
  const keptBytes = Math.min(ROOM_TO_GROW.share * disk.blocks * disk.bsize, ROOM_TO_GROW.mostBytes);
  return Math.floor(Math.max(freeBytes - keptBytes, SMALL_SHARE * freeBytes));
}

export const freeRoomAt = (path: string): Promise<FreeRoom> => statfs(path).then(freeRoomOf);
export const freeRoomAtSync = (path: string): FreeRoom => freeRoomOf(statfsSync(path));
