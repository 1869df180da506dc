// Recognizes the data directories of database servers, whose files may be inconsistent if copied while in use.

import { existsSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { MARKS } from '../messages/index.ts';

interface Server {
  readonly name: string;
  /** A file in its data directory, preferably one that exists only while it runs. */
  readonly file: RegExp;
  /** A second file that must exist beside it. */
  readonly beside?: string;
  /** The tool that takes a consistent snapshot. */
  readonly tool?: string;
}

const SERVERS: readonly Server[] = [
  { name: 'PostgreSQL', file: /^postmaster\.pid$/, beside: 'PG_VERSION', tool: 'pg_dump' },
  { name: 'MySQL or MariaDB', file: /^ibtmp1$/, tool: 'mysqldump' },
  { name: 'MongoDB', file: /^mongod\.lock$/, tool: 'mongodump' },
  { name: 'Redis or Valkey', file: /^appendonly\.aof$|\.aof\.manifest$/, tool: 'BGSAVE' },
  { name: 'LevelDB, RocksDB or Pebble', file: /^CURRENT$/, beside: 'LOCK' },
  { name: 'LMDB', file: /^data\.mdb$/, beside: 'lock.mdb', tool: 'mdb_copy' },
  { name: 'Badger', file: /^KEYREGISTRY$/, beside: 'LOCK' },
  { name: 'Elasticsearch or OpenSearch', file: /^node\.lock$/ },
  { name: 'ClickHouse', file: /^status$/, beside: 'preprocessed_configs' },
  { name: 'Prometheus', file: /^queries\.active$/, beside: 'wal' },
  { name: 'DuckDB', file: /\.duckdb\.wal$/, tool: 'EXPORT DATABASE' },
  { name: 'H2', file: /\.mv\.db$/ },
];

/** If this file marks a database server's data directory, returns a warning with a remedy. Otherwise `null`. */
export function serverOf(name: string, size: number): string | null {
  const fileName = basename(name);
  // MongoDB empties its lock file when it shuts down.
  if (fileName === 'mongod.lock' && size === 0) return null;
  const server = SERVERS.find(
    ({ file, beside }) => file.test(fileName) && (beside === undefined || existsSync(join(dirname(name), beside))),
  );
  if (server === undefined) return null;
  const remedy = `${server.tool === undefined ? '' : `use ${server.tool}, or `}run idunn down before the backup`;
  return `holds data of ${server.name}, ${MARKS.runningServer}: ${remedy}`;
}
