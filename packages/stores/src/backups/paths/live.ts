// Looks at the live data, which a running program may change at any moment. Nothing here follows a link.
import { lstatSync, type Stats } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { type StateContract, traitsOf } from '@idunn/config';
import { isErrno } from '@idunn/kernel';
import { pinSync, type SyncPinned } from '@idunn/kernel/ownership';
import { decodePath, type RawPath, rawPath } from '../../exact/names.ts';
import { nameIn, pinBelow } from '../../exact/walk.ts';
import { inPlace, type OutsidePlace, readPlaces } from '../../outside/places.ts';

/** The bytes of a path of a backup. Only a project's backup encodes its names. */
export const rawPathIn = (state: StateContract, path: string): RawPath =>
  traitsOf(state).keepsFileOwners ? decodePath(path) : rawPath(path);

/** A listing looks at every entry of a backup, so the places are read once for each request's state. */
const knownPlaces = new WeakMap<StateContract, readonly OutsidePlace[]>();

/** For a path in an outside place: that place's real path, which is `null` if Idunn may not write there. */
export function outsideOf(
  state: StateContract,
  path: string,
): Readonly<{ source: string | null; rest: string }> | null {
  const found = traitsOf(state).hasPlainCopy ? inPlace(path) : null;
  if (found === null) return null;
  const places = knownPlaces.get(state) ?? readPlaces(state) ?? [];
  knownPlaces.set(state, places);
  return { source: places.find(({ name }) => name === found.name)?.source ?? null, rest: found.rest };
}

/** Where a path of a backup lies on this machine: a directory that no program can replace, and the path below it. */
function anchorOf(state: StateContract, path: string): readonly [directory: string, below: string] {
  const { source = null, rest = '' } = outsideOf(state, path) ?? {};
  return source === null ? [state.root, path] : [dirname(source), basename(source) + rest];
}

export const locationOf = (state: StateContract, path: string): string => join(...anchorOf(state, path));

/** The status of what lies in the live data at a path of a backup, or `null`. */
export function liveStatus(state: StateContract, path: string): Stats | null {
  const [directory, below] = anchorOf(state, path);
  const raw = rawPathIn(state, below);
  using parent = pinBelow(directory, dirname(raw));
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
