import { existsSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';

interface Server {
  readonly name: string;
  /** A file that it keeps in its data directory. Where it has one only while it runs, that one. */
  readonly file: RegExp;
  /** Must lie beside that file. */
  readonly beside?: string;
  /** What makes a copy of one instant. */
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

/** The database server whose data directory holds this file, with the way to a true copy; `null` for other files. */
export function serverOf(name: string, size: number): string | null {
  const own = basename(name);
  // MongoDB empties its lock when it ends.
  if (own === 'mongod.lock' && size === 0) return null;
  const server = SERVERS.find(
    ({ file, beside }) => file.test(own) && (beside === undefined || existsSync(join(dirname(name), beside))),
  );
  if (server === undefined) return null;
  const remedy = `${server.tool === undefined ? '' : `use ${server.tool}, or `}run idunn down before the backup`;
  return `holds data of ${server.name}, whose files may not fit together when copied while it runs: ${remedy}`;
}
