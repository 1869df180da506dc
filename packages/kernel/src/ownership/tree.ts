import { randomUUID } from 'node:crypto';
import { chmod, chown, readdir, rename, rmdir, unlink } from 'node:fs/promises';
import { type Pinned, pin } from './pin.ts';

/** Each directory above an entry holds a descriptor, so a deeper one is moved to the top first. */
const DEPTH_LIMIT = 256;

/** Makes a directory ours alone: nobody else makes, renames or removes anything in it, by no descriptor either. */
export async function takeDirectory({ path }: Pinned): Promise<void> {
  // Owner first: from then on whoever had it cannot change its mode back.
  await chown(path, process.geteuid?.() ?? 0, -1);
  await chmod(path, 0o700);
}

/** A name is bytes, and need not be UTF-8. */
export const entriesOf = async ({ path }: Pinned): Promise<readonly Buffer[]> =>
  (await readdir(path, 'buffer')).map((name) => Buffer.concat([Buffer.from(`${path}/`), name]));

/** Removes a directory in which a program may have put anything, and may still: nothing outside it is touched. */
export async function removeTree(path: string): Promise<void> {
  await using top = await pin(path);
  if (top === null) return;
  const remove = async (name: string | Buffer, depth: number): Promise<void> => {
    await using entry = await pin(name);
    if (entry === null) return;
    if (!entry.status.isDirectory()) return await unlink(name);
    await takeDirectory(entry);
    if (depth > DEPTH_LIMIT) return await rename(name, `${top.path}/${randomUUID()}`);
    for (let left = await entriesOf(entry); left.length > 0; left = await entriesOf(entry)) {
      for (const below of left) await remove(below, depth + 1);
    }
    await rmdir(name);
  };
  await remove(path, 0);
}
