import { freeBytesAt } from '@idunn/kernel/trees';

/** The free space that a large copy must leave, so that it never causes a program's write to fail. */
const RESERVE_BYTES = 64 * 1_048_576;

/** Throws when the file system of an open file is nearly full. */
export async function needRoom({ fd }: { readonly fd: number }): Promise<void> {
  const freeBytes = await freeBytesAt(`/proc/self/fd/${fd}`);
  if (freeBytes < RESERVE_BYTES) throw new Error('the disk is nearly full');
}
