import { closeSync, existsSync, fsyncSync, linkSync, openSync, unlinkSync } from 'node:fs';
import { dirname } from 'node:path';

/**
 * Creates an empty file that only its owner can read, unless it exists. An existing file is not opened, because closing
 * it would release this process's SQLite locks on it.
 */
export function createPrivateFile(file: string): void {
  try {
    closeSync(openSync(file, 'wx', 0o600));
  } catch (error) {
    if (!existsSync(file)) throw error;
  }
}

/** Durably gives a finished, closed file its final name. Throws if the name is taken. */
export function publishFile(draft: string, file: string): void {
  sync(draft);
  linkSync(draft, file);
  unlinkSync(draft);
  sync(dirname(file));
}

export function removeFile(file: string): void {
  if (existsSync(file)) unlinkSync(file);
}

export function sync(path: string): void {
  const descriptor = openSync(path, 'r');
  try {
    fsyncSync(descriptor);
  } finally {
    closeSync(descriptor);
  }
}
