// Recognizes the files that make up one database, and so must be restored together or not at all. Pure.
import { basename, dirname } from 'node:path';
import type { StateContract } from '@idunn/config';
import { SIDE_FILES } from '@idunn/kernel/state-files';
import type { ArchiveContents, ContentsEntry } from './contents.ts';

/** The names that together mark a directory as one database. Unlike a lock file, they outlast the server. */
const DIRECTORY_MARKS: readonly (readonly string[])[] = [
  ['PG_VERSION'],
  ['ibdata1'], // MySQL and MariaDB
  ['aria_log_control'], // MariaDB
  ['WiredTiger'], // MongoDB
  ['appendonlydir'], // Redis and Valkey
  ['appendonly.aof'],
  ['CURRENT', 'LOCK'], // LevelDB, RocksDB and Pebble
  ['data.mdb'], // LMDB
  ['KEYREGISTRY'], // Badger
  ['node.lock'], // Elasticsearch and OpenSearch
  ['preprocessed_configs'], // ClickHouse
  ['chunks_head', 'wal'], // Prometheus
];
const MARK_NAMES: ReadonlySet<string> = new Set(DIRECTORY_MARKS.flat());

/** The names of databases in one file. An encrypted SQLite database has no header to tell it by. */
const DATABASE_NAME = /(?<!\/Thumbs)\.(?:db|sqlite3?|rdb|duckdb)$/;
/** The endings of the files that lie beside such a database. The last is DuckDB's. */
const SIDE_ENDINGS: readonly string[] = [...SIDE_FILES, '.wal'];

export const isDatabaseDirectory = (directory: string, exists: (path: string) => boolean): boolean =>
  DIRECTORY_MARKS.some((names) => names.every((name) => exists(`${directory}/${name}`)));

export const sideFilesOf = (database: string): readonly string[] => SIDE_ENDINGS.map((ending) => database + ending);

/** The paths of the databases in a backup, by each path that belongs to one: a directory, a file or its side file. */
export function databasesIn({ entries }: ArchiveContents, { stores }: StateContract): ReadonlyMap<string, string> {
  const databases = new Map<string, string>();
  for (const { path, type, isSqlite } of entries.values()) {
    const directory = dirname(path);
    if (MARK_NAMES.has(basename(path)) && isDatabaseDirectory(directory, (one) => entries.has(one)))
      databases.set(directory, directory);
    const isDeclared = stores.some((store) => store.kind === 'sqlite' && store.path === path);
    if ((type === 'file' || type === 'link') && (isSqlite === true || isDeclared || DATABASE_NAME.test(path)))
      for (const file of [path, ...sideFilesOf(path)]) databases.set(file, path);
  }
  return databases;
}

/** Whether the entries hold only some of a PostgreSQL server, whose log or tablespaces lie in another volume. */
export function isPartOfServer(entries: readonly ContentsEntry[]): boolean {
  const has = (ending: string): boolean => entries.some(({ path }) => path.endsWith(ending));
  const hasTablespace = entries.some(({ path, type }) => type === 'symlink' && dirname(path).endsWith('/pg_tblspc'));
  const isTablespace = entries.some(({ path }) => /\/PG_\d+_\d{9}$/.test(path));
  const hasControl = has('/global/pg_control');
  return hasTablespace || hasControl !== has('/archive_status') || (isTablespace && !hasControl);
}
