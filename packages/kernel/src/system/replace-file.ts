import { open, stat } from 'node:fs/promises';
import { dirname } from 'node:path';
import { ON_WINDOWS } from './platform.ts';
import { flushDirectory, renameOver } from './windows-files.ts';

export type Written =
  | { readonly kind: 'durable' }
  /** The new bytes are in place, but their directory's sync was not confirmed. */
  | { readonly kind: 'not-synced'; readonly because: string }
  /** The old bytes are in place, untouched. */
  | { readonly kind: 'failed'; readonly because: string };

/**
 * Replaces a file atomically: a reader, or a crash at any instant, sees either the old or the new content (F9, F28).
 * For data that is useless after a reboot, pass `process`, which skips the disk sync.
 */
export async function replaceFile(
  path: string,
  text: string,
  survives: 'power-loss' | 'process' = 'power-loss',
): Promise<Written> {
  const next = `${path}.next`;
  try {
    const file = await open(next, 'w', 0o600);
    try {
      await file.writeFile(text);
      if (survives === 'power-loss') await file.sync();
    } finally {
      await file.close();
    }
    await renameOver(next, path);
  } catch (error) {
    return { kind: 'failed', because: String(error) };
  }
  if (survives === 'process') return { kind: 'durable' };
  try {
    await syncToDisk(dirname(path));
    return { kind: 'durable' };
  } catch (error) {
    return { kind: 'not-synced', because: String(error) };
  }
}

/** Makes a file's bytes, or a directory's entries, durable. It follows a link. */
export async function syncToDisk(path: string): Promise<void> {
  if (ON_WINDOWS && (await stat(path)).isDirectory()) return flushDirectory(path);
  const handle = await open(path, ON_WINDOWS ? 'r+' : 'r');
  try {
    await handle.sync();
  } finally {
    await handle.close();
  }
}
