import { rename } from 'node:fs/promises';
import { isErrno } from '../errors.ts';
import { outputOf } from './run.ts';

/**
 * Copies a tree with its owners, modes and symbolic links. It follows no link. Node's own copy would keep neither
 * holes, hard links nor the times of directories.
 */
export async function copyTree(from: string, to: string, signal?: AbortSignal): Promise<void> {
  const env = { PATH: '/usr/bin:/bin', LC_ALL: 'C' };
  await outputOf('cp', ['-a', '--', from, to], { env, kill: 'SIGKILL', signal });
}

/** Renames a tree. Between two disks it copies the tree instead, and leaves the original to the caller. */
export async function renameOrCopy(from: string, to: string, signal?: AbortSignal): Promise<void> {
  try {
    await rename(from, to);
  } catch (error) {
    if (!isErrno(error, 'EXDEV')) throw error;
    await copyTree(from, to, signal);
  }
}
