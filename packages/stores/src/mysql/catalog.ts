import type { Digest } from '@idunn/kernel';
import { CATALOG_LIMIT, type Catalog, catalogSchema } from '../server/catalog.ts';
import type { MysqlDatabase } from './access.ts';

const COLUMNS = `SELECT TABLE_NAME AS owner, COLUMN_NAME AS name, COLUMN_TYPE AS type, IS_NULLABLE AS nullable,
  COLUMN_DEFAULT AS value, EXTRA AS extra, COLLATION_NAME AS collation FROM information_schema.COLUMNS
  WHERE TABLE_SCHEMA = ? ORDER BY 1, 2`;
const TABLES = `SELECT TABLE_NAME AS name, TABLE_TYPE AS type, ENGINE AS engine FROM information_schema.TABLES
  WHERE TABLE_SCHEMA = ? ORDER BY 1`;
/** Lists the indexes and the foreign keys. `owner` is their table, and `goal` the table to which a key refers. */
const KEYS = [
  `SELECT TABLE_NAME AS owner, INDEX_NAME AS name, IF(NON_UNIQUE, 'index', 'unique index') AS kind, '' AS goal,
    GROUP_CONCAT(COLUMN_NAME ORDER BY SEQ_IN_INDEX) AS list FROM information_schema.STATISTICS
    WHERE TABLE_SCHEMA = ? GROUP BY 1, 2, 3 ORDER BY 1, 2`,
  `SELECT TABLE_NAME AS owner, CONSTRAINT_NAME AS name, 'foreign key' AS kind, REFERENCED_TABLE_NAME AS goal,
    GROUP_CONCAT(COLUMN_NAME ORDER BY ORDINAL_POSITION) AS list FROM information_schema.KEY_COLUMN_USAGE
    WHERE TABLE_SCHEMA = ? AND REFERENCED_TABLE_NAME IS NOT NULL GROUP BY 1, 2, 4 ORDER BY 1, 2`,
];
/** Lists the objects whose changes are only reported, each with a digest of its definition. */
const OTHERS = [
  ["'view '", 'TABLE_NAME', 'VIEW_DEFINITION', 'VIEWS', 'TABLE'],
  ["LOWER(ROUTINE_TYPE), ' '", 'ROUTINE_NAME', 'ROUTINE_DEFINITION', 'ROUTINES', 'ROUTINE'],
  ["'trigger '", 'TRIGGER_NAME', 'ACTION_STATEMENT', 'TRIGGERS', 'TRIGGER'],
  ["'event '", 'EVENT_NAME', 'EVENT_DEFINITION', 'EVENTS', 'EVENT'],
  ["'check '", 'CONSTRAINT_NAME', 'CHECK_CLAUSE', 'CHECK_CONSTRAINTS', 'CONSTRAINT'],
].map(
  ([kind, name, text, table, prefix]) => `SELECT CONCAT(${kind}, ${name}) AS name, SHA2(${text}, 256) AS digest
    FROM information_schema.${table} WHERE ${prefix}_SCHEMA = ? ORDER BY 1, 2`,
);

/** A row of any query above. It has only the fields that its query selects. */
type CatalogRow = Record<'owner' | 'name' | 'type' | 'kind', string> &
  Record<'nullable' | 'value' | 'extra' | 'collation' | 'engine' | 'goal' | 'list' | 'digest', string | null>;

/** Reads a database's schema in the shape that `compareCatalogs` judges. */
export async function readMysqlCatalog({ session, name: database }: MysqlDatabase): Promise<Catalog> {
  async function queryAll(...queries: readonly string[]): Promise<CatalogRow[]> {
    const rows: CatalogRow[] = [];
    for (const query of queries) rows.push(...(await session.query<CatalogRow>(query, [database])));
    return rows;
  }

  const tables = await queryAll(TABLES);
  const columns = await queryAll(COLUMNS);
  const keys = await queryAll(...KEYS);
  const columnsByTable = Map.groupBy(columns, ({ owner }) => owner);
  const keysByTable = Map.groupBy(keys, ({ owner }) => owner);
  const storageOf = ({ name, engine }: CatalogRow): string => {
    const collations = new Set(columnsByTable.get(name)?.flatMap(({ collation }) => collation ?? []));
    return `${engine} ${[...collations].toSorted().join()}`;
  };

  return {
    schema: 'idunn.mysql-catalog/v1',
    tables: tables.map(({ name, type }) => ({
      name,
      kind: type === 'VIEW' ? 'view' : 'table',
      columns: (columnsByTable.get(name) ?? []).map((column) => ({
        name: column.name,
        // The width of an integer only affects its display, so it is removed before schemas are compared.
        type: column.type.replace(/int\(\d+\)/, 'int').replace(/^int\b/, 'integer'),
        notNull: column.nullable === 'NO',
        default: /auto_increment|(?:STORED|VIRTUAL) GENERATED/.exec(column.extra ?? '')?.[0] ?? defaultOf(column),
      })),
      constraints: (keysByTable.get(name) ?? [])
        .filter(({ kind }) => kind !== 'index')
        .map((key) => ({ ...describeKey(key), definition: `${key.kind} ${key.list} ${key.goal}` })),
    })),
    enums: [],
    others: [
      ...(await queryAll(...OTHERS)).map(({ name, digest }) => ({ name, digest: digest ?? '' })),
      ...keys.flatMap(({ kind, name, owner, list }) =>
        kind === 'index' ? { name: `index ${name} on ${owner}`, digest: list ?? '' } : [],
      ),
      ...tables.flatMap((table) => (table.engine ? { name: `table ${table.name}`, digest: storageOf(table) } : [])),
    ],
  };
}

/** A column's default. MariaDB prints the lack of one as the word NULL. */
const defaultOf = ({ value }: CatalogRow): string | null => (value === 'NULL' ? null : value);

const describeKey = ({ name, kind, list }: CatalogRow) => ({ name, kind, columns: list?.split(',') ?? [] });

/** Stores the catalog of a release's first passed rehearsal in the live server, and returns that first one. */
export async function rememberCatalog(db: MysqlDatabase, release: Digest, catalog: Catalog): Promise<Catalog> {
  const { session, name } = db;
  await session.query(
    'INSERT INTO idunn_states.catalog VALUES (?, ?, ?, NOW(6)) ON DUPLICATE KEY UPDATE used_at = NOW(6)',
    [name, release, JSON.stringify(catalog)],
  );

  const selectRecent = 'SELECT digest FROM idunn_states.catalog WHERE id = ? ORDER BY used_at DESC LIMIT ?';
  const keptDigests = `SELECT digest FROM (${selectRecent}) kept`;
  const prune = `DELETE FROM idunn_states.catalog WHERE id = ? AND digest NOT IN (${keptDigests})`;
  await session.query(prune, [name, name, CATALOG_LIMIT]);

  const selectStored = 'SELECT catalog FROM idunn_states.catalog WHERE id = ? AND digest = ?';
  const [row] = await session.query<{ catalog: string }>(selectStored, [name, release]);
  return catalogSchema.parse(JSON.parse(row?.catalog ?? ''));
}
