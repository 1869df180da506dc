import { readdir } from 'node:fs/promises';

/** Whether a directory is empty or absent, so that a new service would get nobody's data with it. */
export const isUnused = (directory: string): Promise<boolean> =>
  readdir(directory).then(
    (names) => names.length === 0,
    ({ code }: NodeJS.ErrnoException) => code === 'ENOENT',
  );
