import type { StateContract } from '@idunn/config';
import { pinDirectory } from '@idunn/kernel/state-files';
import type { RowCounts } from '../copy/copy-orders.ts';
import { countRowsIn } from '../copy/count-rows.ts';
import { walk } from '../copy/walk.ts';
import type { BackupManifest } from './manifest.ts';
import { backedUpStores } from './stores.ts';

const NAMED_TABLES = 5;

export interface BackupCounts {
  /** Files, directories and links, as a manifest counts them. */
  readonly entries: number;
  /** The number of files, without the databases. */
  readonly files: number;
  readonly rows: RowCounts;
}

/** Counts what an unpacked backup holds, apart from the rows of a dump. */
export function countUnpacked(copy: string, state: StateContract): BackupCounts {
  const stores = new Set(backedUpStores(state).map(({ path }) => path));
  let entries = 0;
  let files = 0;
  using top = pinDirectory(copy, '.');
  for (const { path, status } of top === null ? [] : walk(top)) {
    if (path !== '.') entries += 1;
    if (status.isFile() && !stores.has(path)) files += 1;
  }
  return { entries, files, rows: countRowsIn(copy, state.stores) };
}

/** How the loaded data differs from what the backup recorded; `null` if it does not. */
export function whyCountsDiffer(
  recorded: Pick<BackupManifest, 'entries' | 'rows'>,
  loaded: BackupCounts,
): string | null {
  // A recorded count of 0 is not compared: a table that was truncated or rewritten right after its dump looks empty
  // even in the dump's snapshot.
  const tables = Object.entries(recorded.rows ?? {})
    .filter(([table, rows]) => rows > 0 && rows !== loaded.rows[table])
    .map(([table, rows]) => `${table} has ${loaded.rows[table] ?? 'none'} of ${rows} rows`);
  const differences = [
    ...(loaded.entries === recorded.entries
      ? []
      : [`it has ${loaded.entries} of ${recorded.entries} files and folders`]),
    ...tables.slice(0, NAMED_TABLES),
    ...(tables.length > NAMED_TABLES ? [`${tables.length - NAMED_TABLES} more tables differ`] : []),
  ];
  return differences.length === 0 ? null : `The loaded data is not what was backed up: ${differences.join('; ')}.`;
}

/** Says which rows could not be compared. */
export function uncompared({ rows }: Pick<BackupManifest, 'rows'>, loaded: BackupCounts): readonly string[] {
  const tables = Object.keys(loaded.rows).filter((table) => rows?.[table] === undefined);
  if (tables.length === 0) return [];
  if (rows === undefined) return ['This backup records no counts of rows, so only its files were compared.'];
  const tableList = `${tables.slice(0, NAMED_TABLES).join(', ')}${tables.length > NAMED_TABLES ? ' and others' : ''}`;
  return [`The backup records no count for ${tableList}, so those rows were loaded but not compared.`];
}
