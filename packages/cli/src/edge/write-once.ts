import { access, lchown, mkdir, writeFile } from 'node:fs/promises';
import { dirname } from 'node:path';

export const exists = (path: string): Promise<boolean> =>
  access(path).then(
    () => true,
    () => false,
  );

/** Writes a new file that only its owner may write; throws `EEXIST` for one that came in between. */
export async function writeOnce(
  path: string,
  text: string,
  owner?: { readonly uid: number; readonly gid: number },
): Promise<void> {
  const first = (await mkdir(dirname(path), { recursive: true, mode: 0o755 })) ?? path;
  await writeFile(path, text, { flag: 'wx', mode: 0o644 });
  if (owner === undefined) return;
  for (let made = path; made.length >= first.length; made = dirname(made)) await lchown(made, owner.uid, owner.gid);
}

/** A directory that only its owner enters; one that is there stays as it is. */
export async function makeOwnDirectory(path: string): Promise<void> {
  // A workload with a user of its own must be able to pass through the directories above its state.
  await mkdir(dirname(path), { recursive: true, mode: 0o711 });
  await mkdir(path, { recursive: true, mode: 0o700 });
}
