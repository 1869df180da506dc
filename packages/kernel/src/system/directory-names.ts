import { readdir } from 'node:fs/promises';
import { isErrno } from '../errors.ts';

/** The names in a directory, or none if it does not exist. Throws if it cannot be read. */
export async function namesIn(directory: string): Promise<readonly string[]> {
  try {
    return await readdir(directory);
  } catch (error) {
    if (isErrno(error, 'ENOENT')) return [];
    throw error;
  }
}
