import { accessSync, constants } from 'node:fs';
import { delimiter, join } from 'node:path';

/** Where programs are looked for without a PATH. */
const PLACES = '/usr/local/bin:/usr/bin:/bin';

/** Finds the first executable of this name in the absolute directories of a PATH. Returns `null` if there is none. */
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
