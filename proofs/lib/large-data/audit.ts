// Compares the data with what it should be. It reads the volumes and the database, and never asks Idunn.
import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { sql } from './database.ts';
import { run } from './disk.ts';
import type { Site } from './site.ts';

/** As `app/files.mjs` writes them. */
const UPLOAD_BYTES = 8_000;
const ROWS = [
  `SELECT 'notes', count(*), md5(string_agg(md5(id || body), '' ORDER BY id)) FROM notes`,
  `SELECT 'schemas', array_agg(id) FROM schemas`,
];

/** One line for each fact of the data that the clients do not change. */
export type Inventory = ReadonlySet<string>;

/** Each entry of the library with its type, mode, owner and content, the database's owners and modes, and its rows. */
export async function inventoryOf({ project, volumes, library }: Site): Promise<Inventory> {
  const outputs = await Promise.all([
    run('find', library.directory, '-printf', '%p %y %m %U:%G\n'),
    run('find', library.directory, '-type', 'f', '-exec', 'cksum', '--algorithm=sha256', '{}', '+'),
    run('find', join(volumes, 'db'), '-ignore_readdir_race', '-printf', 'db %y %m %U:%G\n'),
    sql(project, ...ROWS),
  ]);
  return new Set(outputs.flatMap((output) => output.split('\n')));
}

export const differences = (expected: Inventory, found: Inventory): string[] => [
  ...[...expected].filter((line) => !found.has(line)).map((line) => `- ${line}`),
  ...[...found].filter((line) => !expected.has(line)).map((line) => `+ ${line}`),
];

/** The acknowledged uploads that lack their row or their content, and the acknowledged deletions that are back. */
export async function lostWrites({ project, volumes, clients }: Site): Promise<string[]> {
  const rows = new Set((await sql(project, 'SELECT id FROM uploads')).split('\n'));
  const fileOf = (id: string): string => join(volumes, 'uploads/new', id);
  const lost = [...clients.deletions.keys()].filter((id) => rows.has(id) || existsSync(fileOf(id)));
  for (const id of clients.uploads.keys()) {
    const expected = createHash('shake256', { outputLength: UPLOAD_BYTES }).update(id).digest();
    const content = await readFile(fileOf(id)).catch(() => null);
    if (!rows.has(id) || !content?.equals(expected)) lost.push(id);
  }
  return lost;
}
