import type { Session } from '../port.ts';
import { majorOf } from '../programs.ts';
import { encodingOption } from '../provision.ts';

/** What a copy takes over from the live server. */
export interface ServerSurvey {
  readonly major: number;
  /** Whether the database exists. It does not before the first deployment. */
  readonly exists: boolean;
  readonly encoding: string;
  /** The database's row of `pg_database`, whose columns differ by version. */
  readonly locale: Readonly<Record<string, string | null>>;
  /** The names of the server's roles. Policies and migrations may name any of them. */
  readonly roles: readonly string[];
  /** The statements that give those roles their memberships and attributes. */
  readonly rights: readonly string[];
  /** The server's settings that decide whether a statement works. */
  readonly serverSettings: Readonly<Record<string, string>>;
  /** The server's and then the database's settings that change what a statement does, each as `NAME=VALUE`. */
  readonly databaseSettings: readonly string[];
}

/** A table with all its partitions. Names are quoted and have their schema. */
export interface SizedTable {
  readonly name: string;
  /** The relations that hold its rows. */
  readonly parts: readonly string[];
  /** The table's size without its indexes, so that an empty table has 0. */
  readonly bytes: number;
  /** False if row security hides rows even from the owner. */
  readonly isReadable: boolean;
}

export interface ForeignKey {
  /** The names of two `SizedTable`s. */
  readonly from: string;
  readonly to: string;
  /** Before version 18, a key of a partitioned table cannot be `NOT VALID`. */
  readonly mustBeValid: boolean;
  readonly statement: string;
  /** How its entries in a dump's table of contents begin. */
  readonly entries: readonly string[];
}

export interface DatabaseContents {
  readonly tables: readonly SizedTable[];
  readonly foreignKeys: readonly ForeignKey[];
  /** The populated materialized views. */
  readonly views: readonly { readonly name: string }[];
  /** `isOwners`: the database's owner created it, and no administrator. */
  readonly extensions: readonly { readonly name: string; readonly schema: string; readonly isOwners: boolean }[];
  /** The invalid indexes. `pg_dump` leaves these out, so a copy lacks them. */
  readonly invalidIndexes: readonly string[];
}

export const NO_CONTENTS: DatabaseContents = {
  tables: [],
  foreignKeys: [],
  views: [],
  extensions: [],
  invalidIndexes: [],
};
/** Large objects count as one table. */
export const LARGE_OBJECTS = 'pg_largeobject';

const SETTINGS =
  'search_path|timezone|datestyle|intervalstyle|default_text_search_config|bytea_output|row_security|' +
  'standard_conforming_strings|default_transaction_isolation|(statement|lock|idle_in_transaction_session)_timeout';

/**
 * Lists the statements that give the roles their memberships and attributes. The copy's server runs outside the
 * sandbox, so no role may reach its files or programs (P5).
 */
const RIGHTS = `SELECT format('GRANT %s TO %s', roleid::regrole, member::regrole) || CASE
      WHEN to_jsonb(m) ? 'set_option' THEN format(' WITH ADMIN %s, INHERIT %s, SET %s', admin_option::text,
        to_jsonb(m)->>'inherit_option', to_jsonb(m)->>'set_option')
      WHEN admin_option THEN ' WITH ADMIN OPTION' ELSE '' END
    FROM pg_auth_members m WHERE pg_get_userbyid(member) !~ '^pg_'
      AND pg_get_userbyid(roleid) !~ '^pg_(execute_server_program|(read|write)_server_files)$'
  UNION ALL SELECT concat_ws(' ', 'ALTER ROLE', oid::regrole, CASE WHEN rolbypassrls THEN 'BYPASSRLS' END,
      CASE WHEN NOT rolinherit THEN 'NOINHERIT' END, CASE WHEN rolcreatedb THEN 'CREATEDB' END,
      CASE WHEN rolcreaterole AND current_setting('server_version_num')::int >= 160000 THEN 'CREATEROLE' END)
    FROM pg_roles WHERE rolname !~ '^pg_'`;

/** The query for a `ServerSurvey`. If the database does not exist yet, it describes `template1` instead. */
const SERVER = `SELECT datname = $1 AS exists, pg_encoding_to_char(encoding) AS encoding, to_json(d) AS locale,
    ARRAY(SELECT rolname::text FROM pg_roles WHERE rolname !~ '^pg_') AS roles, ARRAY(${RIGHTS}) AS rights,
    (SELECT json_object_agg(name, setting) FROM pg_settings
      WHERE name IN ('max_locks_per_transaction', 'max_prepared_transactions')) AS "serverSettings",
    ARRAY(SELECT name || '=' || reset_val FROM pg_settings
      WHERE name ~* '^(${SETTINGS})$' AND source IN ('configuration file', 'command line', 'global')) ||
    ARRAY(SELECT setting FROM pg_db_role_setting, unnest(setconfig) setting WHERE setdatabase = d.oid AND setrole = 0
      AND setting ~* '^(${SETTINGS}|[^=]+[.][^=]+)=') AS "databaseSettings"
  FROM pg_database d WHERE datname IN ($1, 'template1') ORDER BY 1 DESC`;

const rootOf = (relation: string): string => `coalesce(pg_partition_root(${relation}), ${relation}::regclass)::text`;

/**
 * Lists the tables with their sizes. The tables of extensions always come whole: `pg_dump` takes only their
 * configuration.
 */
const TABLES = `SELECT ${rootOf('oid')} AS name, array_agg(oid::regclass::text) AS parts,
    coalesce(sum(pg_relation_size(oid) + coalesce(pg_relation_size(reltoastrelid), 0)), 0)::float8 AS bytes,
    NOT bool_or(row_security_active(oid)) AS "isReadable"
  FROM pg_class c WHERE relkind = 'r' AND relpersistence <> 't' AND (oid >= 16384 OR relname = '${LARGE_OBJECTS}')
    AND NOT EXISTS (SELECT FROM pg_depend WHERE classid = c.tableoid AND objid = c.oid AND deptype = 'e')
  GROUP BY 1 ORDER BY 1`;

const FOREIGN_KEYS = `SELECT ${rootOf('conrelid')} AS "from", ${rootOf('confrelid')} AS "to",
    relkind = 'p' AND current_setting('server_version_num')::int < 180000 AS "mustBeValid",
    format('ALTER TABLE %s ADD CONSTRAINT %I %s', conrelid::regclass, conname,
      pg_get_constraintdef(k.oid)) AS statement,
    ARRAY[format('FK CONSTRAINT %s %s %s ', nspname, relname, conname),
      format('COMMENT %s CONSTRAINT %I ON %I ', nspname, conname, relname)] AS entries
  FROM pg_constraint k JOIN pg_class c ON c.oid = conrelid JOIN pg_namespace n ON n.oid = relnamespace
  WHERE contype = 'f' AND conparentid = 0`;

const VIEWS = "SELECT format('%I.%I', schemaname, matviewname) AS name FROM pg_matviews WHERE ispopulated";

const EXTENSIONS = `SELECT extname AS name, nspname AS schema, extowner = datdba AS "isOwners"
  FROM pg_extension e JOIN pg_namespace n ON n.oid = extnamespace, pg_database
  WHERE datname = current_database() AND extname <> 'plpgsql' ORDER BY e.oid`;

/**
 * Lists the invalid indexes. It skips one that is still being built, and that of a partitioned table, which `ON ONLY`
 * leaves invalid.
 */
const INVALID_INDEXES = `SELECT indexrelid::regclass::text AS name FROM pg_index JOIN pg_class c ON c.oid = indexrelid
  WHERE NOT indisvalid AND relkind = 'i' AND NOT EXISTS (SELECT FROM pg_locks WHERE relation = indrelid
    AND mode = 'ShareUpdateExclusiveLock' AND pid IN (SELECT pid FROM pg_stat_progress_create_index))
  ORDER BY 1 LIMIT 10`;

export async function surveyServer(session: Session, database: string): Promise<ServerSurvey> {
  const [row] = await session.query<Omit<ServerSurvey, 'major'>>(SERVER, [database]);
  if (row === undefined) throw new Error('the server has no database template1');
  // Describe a missing database as `provision` will create it.
  const isUnencoded = !row.exists && (await encodingOption(session)) !== '';
  return { ...row, ...(isUnencoded && { encoding: 'UTF8' }), major: await majorOf(session) };
}

/** Surveys what a database holds. It reads no row of the program, so its cost does not grow with the data. */
export async function surveyContents(session: Session): Promise<DatabaseContents> {
  await session.query('SET search_path = pg_catalog');
  return {
    tables: await session.query(TABLES),
    foreignKeys: await session.query(FOREIGN_KEYS),
    views: await session.query(VIEWS),
    extensions: await session.query(EXTENSIONS),
    invalidIndexes: (await session.query<{ name: string }>(INVALID_INDEXES)).map(({ name }) => name),
  };
}
