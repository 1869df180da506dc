import { statfs } from 'node:fs/promises';

/** What a large copy leaves of a disk, so that it is never the copy that makes a program's write fail. */
const RESERVE_BYTES = 64 * 1_048_576;

/** Throws when the file system of an open file is nearly full. */
export async function needRoom({ fd }: { readonly fd: number }): Promise<void> {
  const { bavail, bsize } = await statfs(`/proc/self/fd/${fd}`);
  if (bavail * bsize < RESERVE_BYTES) throw new Error('the disk is nearly full');
}
