import { type Catalog, catalogSchema } from '../../server/catalog.ts';
import type { Session } from '../port.ts';

/** An SQL condition that an object is the program's: not built in, not temporary, and no part of an extension. */
const belongsToProgram = (alias: string, namespace: string): string => `${alias}.oid >= 16384
  AND ${namespace}::regnamespace::text !~ '^pg_'
  AND NOT EXISTS (SELECT FROM pg_depend WHERE classid = ${alias}.tableoid AND objid = ${alias}.oid AND deptype = 'e')`;

const asJsonArray = (query: string): string =>
  `(SELECT coalesce(json_agg(entry ORDER BY name), '[]') FROM (${query}) entry)`;

const COLUMNS = `SELECT attname AS name, format_type(atttypid, atttypmod) AS type, attnotnull AS "notNull",
    CASE WHEN attidentity <> '' THEN 'identity' ELSE pg_get_expr(adbin, adrelid) END AS "default"
  FROM pg_attribute LEFT JOIN pg_attrdef ON adrelid = attrelid AND adnum = attnum
  WHERE attrelid = r.oid AND attnum > 0 AND NOT attisdropped`;

/** The columns that a constraint or an index uses, also in expressions. */
const columnsOf = (objects: string): string => `ARRAY(SELECT DISTINCT attname FROM pg_depend
  JOIN pg_attribute ON attrelid = refobjid AND attnum = refobjsubid
  WHERE refclassid = 'pg_class'::regclass AND refobjid = r.oid AND objid IN (${objects}))`;

const CONSTRAINTS = `SELECT conname AS name, pg_get_constraintdef(c.oid) AS definition,
    CASE contype WHEN 'f' THEN 'foreign key' WHEN 'u' THEN 'unique constraint' ELSE 'constraint' END AS kind,
    CASE contype WHEN 'x' THEN ${columnsOf('c.oid, conindid')}
      ELSE ARRAY(SELECT attname FROM pg_attribute WHERE attrelid = r.oid AND attnum = ANY (conkey)) END AS columns
  FROM pg_constraint c WHERE conrelid = r.oid AND contype IN ('c', 'f', 'p', 'u', 'x') AND conparentid = 0
  UNION ALL
  SELECT relname, regexp_replace(pg_get_indexdef(indexrelid), '^.*? USING btree', 'UNIQUE'), 'unique index',
    ${columnsOf('indexrelid')}
  FROM pg_index JOIN pg_class i ON i.oid = indexrelid WHERE indrelid = r.oid AND indisunique AND r.relkind <> 'm'
    AND NOT EXISTS (SELECT FROM pg_constraint WHERE conrelid = r.oid AND conindid = indexrelid AND contype <> 'f')`;

/** Lists tables and views, but no partitions. A program uses those through their parent, so they may come and go. */
const TABLES = `SELECT r.oid::regclass::text AS name, ${asJsonArray(COLUMNS)} AS columns,
    ${asJsonArray(CONSTRAINTS)} AS constraints,
    CASE WHEN relkind IN ('v', 'm') THEN 'view' ELSE 'table' END AS kind
  FROM relation r WHERE relkind IN ('r', 'p', 'f', 'v', 'm') AND NOT relispartition`;

const ENUMS = `SELECT enumtypid::regtype::text AS name, array_agg(enumlabel ORDER BY enumsortorder) AS "values"
  FROM pg_enum GROUP BY enumtypid`;

const OTHERS = `SELECT 'index ' || oid::regclass AS name, md5(pg_get_indexdef(oid)) AS digest
    FROM relation JOIN pg_index ON indexrelid = oid WHERE NOT indisunique AND NOT relispartition
  UNION ALL SELECT 'view ' || oid::regclass, md5(pg_get_viewdef(oid)) FROM relation WHERE relkind IN ('v', 'm')
  UNION ALL SELECT 'partition ' || oid::regclass, '' FROM relation WHERE relispartition AND relkind IN ('r', 'p')
  UNION ALL SELECT 'function ' || p.oid::regprocedure, md5(pg_get_functiondef(p.oid))
    FROM pg_proc p WHERE prokind <> 'a' AND ${belongsToProgram('p', 'pronamespace')}
  UNION ALL SELECT 'trigger ' || tgname || ' on ' || tgrelid::regclass, md5(pg_get_triggerdef(oid))
    FROM pg_trigger WHERE NOT tgisinternal AND tgparentid = 0
  UNION ALL SELECT 'policy ' || policyname || ' on ' || tablename, md5(concat(cmd, qual, with_check)) FROM pg_policies
  UNION ALL SELECT 'extension ' || extname, extversion FROM pg_extension`;

const CATALOG = `WITH relation AS (
    SELECT oid, relkind, relispartition FROM pg_class c WHERE ${belongsToProgram('c', 'relnamespace')})
  SELECT 'idunn.postgres-catalog/v1' AS schema, ${asJsonArray(TABLES)} AS tables, ${asJsonArray(ENUMS)} AS enums,
    ${asJsonArray(OTHERS)} AS others`;

/**
 * Reads a database's schema. Names in the schema `public` are given without it. Leaves the session with only
 * `pg_catalog` on its search path.
 */
export async function readCatalog(session: Session): Promise<Catalog> {
  // On any other path, a function of the program could run with Idunn's rights.
  const [row] = await session.query(`SET search_path = pg_catalog; SET jit = off; ${CATALOG}`);
  return catalogSchema.parse(JSON.parse(JSON.stringify(row).replace(/\bpublic\./g, '')));
}
