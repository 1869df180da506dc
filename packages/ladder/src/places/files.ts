import { realpathSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { messageOf, type Outcome, ok, refusal, refused } from '@idunn/kernel';

/** A file's raw bytes. The caller decodes them and reports any faults. */
export async function readBytes(file: string): Promise<Outcome<Uint8Array>> {
  const read = await readBytesIfAny(file);
  if (!read.ok) return read;
  if (read.value !== null) return ok(read.value);
  return refused(refusal('ladder-file-unreadable', `${file} cannot be read: there is no such file.`));
}

/** `null` when there is no such file. */
export async function readBytesIfAny(file: string): Promise<Outcome<Uint8Array | null>> {
  try {
    return ok(await readFile(file));
  } catch (error) {
    if (error instanceof Error && 'code' in error && error.code === 'ENOENT') return ok(null);
    const why = messageOf(error);
    return refused(refusal('ladder-file-unreadable', `${file} cannot be read: ${why}.`));
  }
}

/** Resolves the links in a path, as far as the path exists. */
export function realPath(path: string): string {
  try {
    return realpathSync(path);
  } catch {
    const above = dirname(path);
    return above === path ? path : join(realPath(above), basename(path));
  }
}
