// All backups share one copy of a file, so one damage harms them all. The first backup that has a copy records its
// digest, and later ones take that over. So a backup reads only the files that are new.
import { lstatSync } from 'node:fs';
import { join } from 'node:path';
import { PROJECT_STORE } from '@idunn/config';
import type { BackupFile } from '../../backups/directory.ts';
import { LINKED_TREE } from '../../backups/parts/layout.ts';
import { statusOf } from '../entries.ts';
import { bytesOf, type RawPath, rawPath } from '../names.ts';
import { digestOfFile } from './damage.ts';
import { linkedDirectoriesOf } from './in-backup.ts';
import type { LinkedDirectory } from './linked-file.ts';
import { isSameFile } from './own-file.ts';

/** How many earlier backups are asked. The newest may be that of replaced data, which has other files. */
const EARLIER_LIMIT = 3;

const fileIn = (backup: string, path: RawPath): Buffer =>
  bytesOf(rawPath(join(backup, LINKED_TREE, PROJECT_STORE.path)) + path);

/** Adds the digests of the copies, which `backup` has as links already. `earlier` are sorted newest first. */
export function withDigests(
  backup: string,
  directories: readonly LinkedDirectory[],
  earlier: readonly BackupFile[],
): readonly LinkedDirectory[] {
  const copies = directories.filter(({ areCopies }) => areCopies);
  const lacking = new Set(copies.flatMap(({ path, files }) => [...files.keys()].map((name) => `${path}/${name}`)));
  const known = new Map<RawPath, string>();
  for (const { file: other } of earlier.slice(0, EARLIER_LIMIT))
    for (const { path: directory, files } of lacking.size === 0 ? [] : readableDirectoriesOf(other))
      for (const [name, { digest }] of files) {
        const path = `${directory}/${name}`;
        if (digest === undefined || !lacking.has(path)) continue;
        if (!isSameFile(statusOf(fileIn(other, path)), lstatSync(fileIn(backup, path)))) continue;
        known.set(path, digest);
        lacking.delete(path);
      }

  const digestOf = (path: RawPath): string => known.get(path) ?? digestOfFile(fileIn(backup, path));
  return directories.map(({ path, files, areCopies }) => ({
    path,
    areCopies,
    files: areCopies
      ? new Map([...files].map(([name, file]) => [name, { ...file, digest: digestOf(`${path}/${name}`) }]))
      : files,
  }));
}

/** A backup that is damaged, or was deleted meanwhile, must not fail the next one. */
function readableDirectoriesOf(backup: string): readonly LinkedDirectory[] {
  try {
    return linkedDirectoriesOf(backup);
  } catch {
    return [];
  }
}
