import { chmodSync, lstatSync, mkdirSync, readdirSync, realpathSync, renameSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { syncToDisk } from '@idunn/kernel';
import { pinSync } from '@idunn/kernel/ownership';
import { pinDirectory, SIDE_FILES } from '@idunn/kernel/state-files';
import type { StorePlaces } from './places.ts';

interface At {
  readonly root: string;
  readonly path: string;
}

/** Renames durably, without following symlinks below the two roots. A missing source counts as already moved. */
export async function move(from: At, to: At): Promise<void> {
  using source = pinDirectory(from.root, dirname(from.path));
  using moved = source === null ? null : pinSync(`${source.path}/${basename(from.path)}`);
  if (source === null || moved === null) return;
  // Moving a directory to another parent requires write permission on it.
  if (moved.status.isDirectory()) chmodSync(moved.path, moved.status.mode | 0o700);
  const parents: string[] = [];
  using target = pinDirectory(to.root, dirname(to.path), (name) => {
    mkdirSync(name, { mode: 0o700 });
    parents.push(realpathSync(dirname(name)));
    return pinSync(name);
  });
  if (target === null) throw new Error(`${to.root} is missing`);
  renameSync(`${source.path}/${basename(from.path)}`, `${target.path}/${basename(to.path)}`);
  await Promise.all([target.path, source.path, ...parents].map(syncToDisk));
}

/** All existing paths of the stores, relative to the state root. */
export function pathsIn({ stores }: StorePlaces): readonly string[] {
  return stores
    .filter(({ path }) => !stores.some((other) => path.startsWith(`${other.path}/`)))
    .flatMap(({ kind, root, path }) =>
      (kind === 'files' ? [''] : ['', ...SIDE_FILES])
        .map((side) => `${path}${side}`)
        .filter((each) => lstatSync(join(root, each), { throwIfNoEntry: false }) !== undefined),
    );
}

export function isEmpty(path: string): boolean {
  const status = lstatSync(path);
  return status.isDirectory() ? readdirSync(path).length === 0 : status.size === 0;
}
