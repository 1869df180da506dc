import { createHash } from 'node:crypto';
import type { DatabaseFingerprint } from '../../store/fingerprint.ts';
import { ownerFunction } from '../owner-function.ts';
import type { Session } from '../port.ts';

/** The most sequences in a fingerprint, which is stored with its grant in a file of limited size. */
const SEQUENCE_LIMIT = 10_000;

/**
 * A committed insert or update makes a row visible that has a newer `xmin`, and a delete lowers the count. A rollback
 * and a vacuum change neither. The catalog's tables are included, so this covers the schema and privileges.
 *
 * Of a table that Idunn may not read, such as that of large objects, the server's counters tell whether anybody tried
 * to write. Version 14 may lose or delay counts, so there such a table never looks the same twice.
 */
const tables = (which: string, isReadable: string, read: string): string => `SELECT c.oid, CASE
    WHEN ${isReadable} THEN ${read}
    WHEN pg_relation_size(c.oid) = 0 THEN 'empty'
    WHEN current_setting('server_version_num')::int >= 150000 AND current_setting('track_counts')::bool
      THEN concat_ws(' ',
        pg_stat_get_tuples_inserted(c.oid), pg_stat_get_tuples_updated(c.oid), pg_stat_get_tuples_deleted(c.oid))
    ELSE gen_random_uuid()::text END AS rows
  FROM pg_class c JOIN pg_database ON datname = current_database()
  WHERE relkind IN ('r', 'm') AND relispopulated AND relpersistence <> 't' AND ${which} ORDER BY 1`;

const SUMS = "'SELECT (count(*), sum(xmin::text::int8))::text FROM ONLY '";

const CATALOG = tables(
  "relnamespace = 'pg_catalog'::regnamespace AND NOT relisshared AND relname !~ '^pg_statistic(_ext_data)?$'",
  "has_table_privilege(c.oid, 'SELECT')",
  `query_to_xml(${SUMS} || c.oid::regclass, false, true, '')::text`,
);

/** The definition of `sums_of`. */
const READER = `AS $$ DECLARE sums text; BEGIN EXECUTE ${SUMS} || name INTO sums; RETURN sums; END $$`;

const PROGRAMS = tables(
  "relnamespace::regnamespace::text NOT IN ('pg_catalog', 'information_schema')",
  `has_table_privilege(datdba, c.oid, 'SELECT')
    AND (NOT relrowsecurity OR relowner = datdba AND NOT relforcerowsecurity)`,
  'pg_temp.sums_of(c.oid)',
);

/** Reads the properties that the server keeps outside the database. */
const PROPERTIES = `SELECT datacl::text, datconnlimit, shobj_description(oid, 'pg_database') AS comment,
    ARRAY(SELECT setrole || setconfig::text FROM pg_db_role_setting WHERE setdatabase = d.oid ORDER BY 1) AS settings
  FROM pg_database d WHERE datname = current_database()`;

const SEQUENCES = `SELECT seqrelid::text AS id, (value * sign(seqincrement::numeric))::text AS position
  FROM pg_sequence JOIN pg_class c ON c.oid = seqrelid, LATERAL (SELECT CASE
    WHEN relpersistence <> 't' AND has_sequence_privilege(seqrelid, 'SELECT') THEN pg_sequence_last_value(seqrelid)
  END AS value) AS counted WHERE value IS NOT NULL`;

/** Reads every row of the session's database once. Throws if a table stays locked. */
export async function fingerprintDatabase(session: Session, owner: string): Promise<DatabaseFingerprint> {
  await session.query("SET ROLE NONE; SET search_path = pg_catalog; SET lock_timeout = '2s'");
  const sequences = await session.query<{ id: string; position: string }>(SEQUENCES);
  if (sequences.length > SEQUENCE_LIMIT) throw new RangeError(`the database has over ${SEQUENCE_LIMIT} sequences`);
  const catalog = [await session.query(CATALOG), await session.query(PROPERTIES)];
  // The function is never committed, because that would change the catalog.
  await session.query(`BEGIN; ${ownerFunction(owner, 'sums_of(name regclass) RETURNS text', READER)}; SET ROLE NONE`);
  const content = JSON.stringify([catalog, await session.query(PROGRAMS)]);
  await session.query('ROLLBACK');
  return {
    digest: createHash('sha256').update(content).digest('hex'),
    sequences: Object.fromEntries(sequences.map(({ id, position }) => [id, position])),
  };
}
