// Looks at the live data, which a running program may change at any moment. Nothing here follows a link.
import { lstatSync, type Stats } from 'node:fs';
import { basename, dirname } from 'node:path';
import { type StateContract, traitsOf } from '@idunn/config';
import { isErrno } from '@idunn/kernel';
import { pinSync, type SyncPinned } from '@idunn/kernel/ownership';
import { decodePath, type RawPath, rawPath } from '../../exact/names.ts';
import { nameIn, pinBelow } from '../../exact/walk.ts';

/** The bytes of a path of a backup. Only a project's backup encodes its names. */
export const rawPathIn = (state: StateContract, path: string): RawPath =>
  traitsOf(state).keepsFileOwners ? decodePath(path) : rawPath(path);

/** The status of what lies in the live data at a path of a backup, or `null`. */
export function liveStatus(state: StateContract, path: string): Stats | null {
  const raw = rawPathIn(state, path);
  using parent = pinBelow(state.root, dirname(raw));
  if (parent?.status.isDirectory() !== true) return null;
  try {
    return lstatSync(nameIn(parent, basename(raw)));
  } catch (error) {
    if (isErrno(error, 'ENOENT', 'ENAMETOOLONG')) return null;
    throw error;
  }
}

/** Pins a directory that Idunn has made in a state root. The root's owner could have put something else there. */
export function pinOwn(name: string): SyncPinned {
  const directory = pinSync(name);
  if (directory?.status.isDirectory() === true && directory.status.uid === process.geteuid?.()) return directory;
  directory?.[Symbol.dispose]();
  throw new Error(`${name} is not Idunn’s own`);
}
