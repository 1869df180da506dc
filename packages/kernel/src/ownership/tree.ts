import { randomUUID } from 'node:crypto';
import { chmod, chown, readdir, rename, rmdir, unlink } from 'node:fs/promises';
import { absentAsNull, type Pinned, pin } from './pin.ts';

/**
 * The removal keeps a descriptor open for each ancestor directory. To limit their number, it moves a directory that is
 * deeper than this to the top of the tree.
 */
const DEPTH_LIMIT = 256;

/**
 * Makes a directory private to us. No other user can then create, rename or remove anything in it, even through an open
 * descriptor.
 */
export async function takeDirectory({ path }: Pinned): Promise<void> {
  // Change the owner first, so that the previous owner cannot change the mode back.
  await chown(path, process.geteuid?.() ?? 0, -1);
  await chmod(path, 0o700);
}

/** Lists a directory's entries as buffers, because a file name need not be UTF-8. */
export const entriesOf = async ({ path }: Pinned): Promise<readonly Buffer[]> =>
  (await readdir(path, 'buffer')).map((name) => Buffer.concat([Buffer.from(`${path}/`), name]));

/**
 * Removes a directory that a program may have filled with anything and may still be changing. Never touches anything
 * outside it. The program, or a concurrent removal, may remove an entry first.
 */
export async function removeTree(path: string | Buffer): Promise<void> {
  await using top = await pin(path);
  if (top === null) return;
  const remove = async (name: string | Buffer, depth: number): Promise<unknown> => {
    await using entry = await pin(name);
    if (entry === null) return null;
    if (!entry.status.isDirectory()) return await unlink(name).catch(absentAsNull);
    await takeDirectory(entry);
    if (depth > DEPTH_LIMIT) return await rename(name, `${top.path}/${randomUUID()}`).catch(absentAsNull);
    for (let left = await entriesOf(entry); left.length > 0; left = await entriesOf(entry)) {
      // Most entries are files, which need no pin: `unlink` follows no link, and fails for a directory.
      for (const below of left) await unlink(below).catch(() => remove(below, depth + 1));
    }
    return await rmdir(name).catch(absentAsNull);
  };
  await remove(path, 0);
}
