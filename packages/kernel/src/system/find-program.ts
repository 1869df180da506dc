import { accessSync, constants } from 'node:fs';
import { delimiter, join } from 'node:path';

/** Where programs are looked for without a PATH. */
const PLACES = '/usr/local/bin:/usr/bin:/bin';

/** The first program of this name that may be run, in the absolute directories of a PATH; `null`: there is none. */
export function findProgram(name: string, path: string = PLACES): string | null {
  const files = path.split(delimiter).flatMap((place) => (place.startsWith('/') ? [join(place, name)] : []));
  return files.find(isExecutable) ?? null;
}

export function isExecutable(file: string): boolean {
  try {
    accessSync(file, constants.X_OK);
    return true;
  } catch {
    return false;
  }
}
