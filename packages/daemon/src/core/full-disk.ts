import { randomBytes } from 'node:crypto';
import { stat, truncate, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { freeBytesAt, freeRoomAt } from '@idunn/kernel';

/** A disk with less free space counts as full, because a file system refuses writes before its last block is used. */
const LEAST_BYTES = 1_048_576;

/** The first directory whose disk has no space or no inodes left. An unreadable directory does not count as full. */
export async function fullDisk(directories: readonly string[]): Promise<string | null> {
  for (const directory of directories) {
    const room = await freeRoomAt(directory).catch(() => null);
    if (room !== null && (room.bytes < LEAST_BYTES || room.inodes === 0)) return directory;
  }
  return null;
}

/** A file in the state directory that holds room for the daemon's start. */
const RESERVE = { file: 'reserve', bytes: 8 * LEAST_BYTES, leastFreeBytes: 64 * LEAST_BYTES } as const;

/**
 * Opening the records takes some room. On a full disk this gives up half of the reserve, so that a later start finds
 * some too. Otherwise it fills the reserve, with bytes that no file system can compress.
 */
export async function makeRoomToStart(state: string): Promise<void> {
  const file = join(state, RESERVE.file);
  const size = (await stat(file).catch(() => null))?.size ?? 0;
  try {
    if ((await fullDisk([state])) !== null) return await truncate(file, Math.floor(size / 2));
    const freeBytes = await freeBytesAt(state);
    if (size >= RESERVE.bytes || freeBytes < RESERVE.leastFreeBytes) return;
    await writeFile(file, randomBytes(RESERVE.bytes - size), { flag: 'a', mode: 0o600 });
  } catch {
    // The daemon's start may succeed without the reserve.
  }
}
