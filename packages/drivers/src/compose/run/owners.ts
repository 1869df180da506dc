// Gives mounted paths the owners and modes that they have in the operator's folder. Git keeps neither.
import { chmod, chown, open } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { isErrno } from '@idunn/kernel';
import { mountModeOf } from '@idunn/kernel/text';
import { z } from 'zod';
import type { RunnableProject } from '../ports.ts';
import { MODES, makeOpenDirectory, walk } from './pinned.ts';
import { readStored, writeStored } from './stored.ts';
import { trackedAt } from './tracked.ts';

const appliedSchema = z.object({ modes: z.record(z.string(), z.string()).default({}) });

type Owned = Pick<RunnableProject, 'placement' | 'modes' | 'uploads' | 'writableUploads'>;

/**
 * Applies each mode once, so that a container's later `chmod` stays. `roots` are the mounted paths of the tree. A data
 * file that is mounted by itself is created empty, because Docker would mount a directory in its place.
 */
export async function applyModes(project: Owned, tree: string, roots: readonly string[]) {
  const { placement, modes = {}, uploads, writableUploads } = project;
  const file = join(placement.data, 'modes.json');
  const applied = (await readStored(file, appliedSchema)).modes;
  const isInData = (path: string): boolean =>
    writableUploads?.has(path) === true || (roots.includes(path === '.' ? '' : path) && !uploads.has(path));
  const due = Object.entries(modes).filter(([path, text]) => isInData(path) && applied[path] !== text);
  for (const [path, text] of due) {
    const { kind, uid, gid, mode } = mountModeOf(text);
    const inData = join('files', path);
    if (kind === 'file') await createFile(placement.data, inData);
    await using root = await walk(placement.data, inData, makeOpenDirectory);
    const found = root.isWhole ? root.found : null;
    if (!(kind === 'file' ? found?.status.isFile() : found?.status.isDirectory()) || found === null) continue;
    // Leave alone what a container has given to another user, as a database does with its directory.
    if (![0, uid, mountModeOf(applied[path] ?? text).uid].includes(found.status.uid)) continue;
    await chown(found.path, uid, gid);
    await chmod(found.path, mode);
    for (const inTree of (await trackedAt(tree, path === '.' ? '' : path)).keys()) {
      await using entry = await walk(placement.data, join('files', inTree));
      if (entry.isWhole && entry.found?.status.isSymbolicLink() === false) await chown(entry.found.path, uid, gid);
    }
  }
  if (due.length > 0) await writeStored(file, { modes: { ...applied, ...Object.fromEntries(due) } }, placement);
}

async function createFile(data: string, inData: string): Promise<void> {
  await using parent = await walk(data, dirname(inData), makeOpenDirectory);
  if (!parent.isWhole || !parent.found?.status.isDirectory()) return;
  try {
    await using _ = await open(`${parent.found.path}/${basename(inData)}`, 'wx', MODES.file);
  } catch (error) {
    if (!isErrno(error, 'EEXIST')) throw error;
  }
}
