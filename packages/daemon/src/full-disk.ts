import { statfs } from 'node:fs/promises';

/** A file system refuses writes somewhat before its last block is used. */
const LEAST_BYTES = 1_048_576;

/** The first directory whose disk has no space or no inodes left. An unreadable directory does not count as full. */
export async function fullDisk(directories: readonly string[]): Promise<string | null> {
  for (const directory of directories) {
    const disk = await statfs(directory).catch(() => null);
    if (disk === null) continue;
    // A file system without a limit reports a total of 0.
    const hasNoRoom = disk.blocks > 0 && disk.bavail * disk.bsize < LEAST_BYTES;
    if (hasNoRoom || (disk.files > 0 && disk.ffree === 0)) return directory;
  }
  return null;
}
