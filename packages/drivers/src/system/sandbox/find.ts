import { accessSync, constants } from 'node:fs';
import { delimiter, join } from 'node:path';

/** Where programs are looked for without a PATH. */
const PLACES = '/usr/local/bin:/usr/bin:/bin';

/** The first program of this name that may be run, in the absolute directories of a PATH; `null`: there is none. */
export function findProgram(name: string, path: string = PLACES): string | null {
  const files = path.split(delimiter).flatMap((place) => (place.startsWith('/') ? [join(place, name)] : []));
  return files.find(isExecutable) ?? null;
}

/** Finds `bwrap`. It is looked up on each use, so that a later installation is noticed. */
export const findBubblewrap = (path?: string): string | null => findProgram('bwrap', path);

/** A path or a function that finds it; `null` if it is not installed. */
export type Bubblewrap = string | null | (() => string | null);

export const pathOf = (bubblewrap: Bubblewrap): string | null =>
  typeof bubblewrap === 'function' ? bubblewrap() : bubblewrap;

export function isExecutable(file: string): boolean {
  try {
    accessSync(file, constants.X_OK);
    return true;
  } catch {
    return false;
  }
}
