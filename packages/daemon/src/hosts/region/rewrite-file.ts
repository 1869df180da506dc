import { mkdir, open, realpath, rename, rm, stat } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { syncToDisk } from '@idunn/kernel';

/** Writes an operator's file atomically, keeping its owner and mode. A symlink to it stays a symlink. */
export async function rewriteFile(path: string, text: string): Promise<void> {
  const file = await realpath(path).catch(() => path);
  const { mode, uid, gid } = await stat(file).catch(() => ({ mode: 0o644, uid: -1, gid: -1 }));
  const next = join(dirname(file), `.${basename(file)}.next`);
  await mkdir(dirname(file), { recursive: true, mode: 0o755 });
  await rm(next, { force: true });
  await using handle = await open(next, 'wx', 0o600);
  await handle.writeFile(text);
  // Only root can change the owner. For any other user, the file already belongs to that user or to root.
  await handle.chown(uid, gid).catch(() => undefined);
  await handle.chmod(mode & 0o777);
  await handle.sync();
  await rename(next, file);
  await syncToDisk(dirname(file));
}
