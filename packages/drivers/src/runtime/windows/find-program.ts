import { existsSync } from 'node:fs';
import { join } from 'node:path';

/** The first `NAME.exe` in the absolute directories of a search path. The current directory is never searched. */
export const findWindowsProgram = (name: string, searched = ''): string | null =>
  searched
    .split(';')
    .map((directory) => join(directory.replaceAll('"', ''), `${name}.exe`))
    .find((file) => /^[A-Za-z]:\\/.test(file) && existsSync(file)) ?? null;
