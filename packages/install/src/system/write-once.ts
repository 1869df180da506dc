import { access, copyFile, lchown, mkdir, rename, stat, writeFile } from 'node:fs/promises';
import { dirname } from 'node:path';

export const exists = (path: string): Promise<boolean> =>
  access(path).then(
    () => true,
    () => false,
  );

/** Writes a new file that only its owner may write. Throws `EEXIST` if the file has appeared meanwhile. */
export async function writeOnce(
  path: string,
  text: string,
  owner?: { readonly uid: number; readonly gid: number },
): Promise<void> {
  const firstCreated = (await mkdir(dirname(path), { recursive: true, mode: 0o755 })) ?? path;
  await writeFile(path, text, { flag: 'wx', mode: 0o644 });
  if (owner === undefined) return;
  for (let made = path; made.length >= firstCreated.length; made = dirname(made))
    await lchown(made, owner.uid, owner.gid);
}

/** Creates a directory that by default only its owner may enter. An existing directory is left unchanged. */
export async function makeOwnDirectory(path: string, mode = 0o700): Promise<void> {
  // A workload with its own user must be able to traverse the directories above its state.
  await mkdir(dirname(path), { recursive: true, mode: 0o711 });
  await mkdir(path, { recursive: true, mode });
}

/** Replaces a file atomically. With `keepsCopy`, the previous text is kept as `FILE.old`. */
export async function replaceFile(path: string, text: string, keepsCopy: boolean): Promise<void> {
  const { mode, uid, gid } = await stat(path);
  if (keepsCopy) await copyFile(path, `${path}.old`);
  const fresh = `${path}.${process.pid}.new`;
  await writeFile(fresh, text, { flag: 'wx', mode });
  if (process.geteuid?.() === 0) await lchown(fresh, uid, gid);
  await rename(fresh, path);
}
