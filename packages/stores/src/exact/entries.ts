import { lstatSync, type Stats, unlinkSync } from 'node:fs';
import { removeTree } from '@idunn/kernel/trees';

export const statusOf = (path: Buffer): Stats | undefined => lstatSync(path, { throwIfNoEntry: false });

/** Removes whatever is at a path, if anything. It follows no link. */
export async function removeEntry(path: Buffer): Promise<void> {
  const status = statusOf(path);
  if (status?.isDirectory() === true) await removeTree(path);
  else if (status !== undefined) unlinkSync(path);
}
