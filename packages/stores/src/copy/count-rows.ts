import { existsSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import type { StateStore } from '@idunn/config';
import { isEncrypted, pinDirectory } from '@idunn/kernel/state-files';
import { openAnySchema } from './copy-database.ts';
import type { RowCounts } from './copy-orders.ts';

/** Lists the tables to count. A virtual table has no root page, and keeps its rows in ordinary ones. */
const TABLES = `SELECT name FROM sqlite_schema WHERE type = 'table' AND rootpage > 0
  AND name NOT GLOB 'sqlite_*' AND name NOT IN ('idunn_lease', 'idunn_nonce')`;

/** Counts the declared databases of a private copy. It leaves out what only their program's SQLite can read. */
export function countRowsIn(copy: string, stores: readonly StateStore[]): RowCounts {
  const counts: Record<string, number> = {};
  for (const { id, kind, path } of stores) {
    if (kind !== 'sqlite' || !existsSync(join(copy, path))) continue;
    using directory = pinDirectory(copy, dirname(path));
    const file = `${directory?.path}/${basename(path)}`;
    if (isEncrypted({ name: file, isForeign: false })) continue;
    using database = openAnySchema(file, 0);
    for (const table of rowsOf(() => database.prepare(TABLES).all()).map(({ name }) => String(name))) {
      const text = `SELECT count(*) AS rows FROM "${table.replaceAll('"', '""')}" NOT INDEXED`;
      for (const { rows } of rowsOf(() => database.prepare(text).all())) counts[`${id}/${table}`] = Number(rows);
    }
  }
  return counts;
}

function rowsOf<Row>(query: () => readonly Row[]): readonly Row[] {
  try {
    return query();
  } catch {
    return [];
  }
}
