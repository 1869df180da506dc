import { createHash } from 'node:crypto';
import type { DatabaseFingerprint } from '../../store/fingerprint.ts';
import type { Session } from '../port.ts';

/** A fingerprint is stored with its grant, in a file of limited size. */
const SEQUENCE_LIMIT = 10_000;

/**
 * A committed insert or update makes a row visible that has a newer `xmin`, and a delete lowers the count. A rollback
 * and a vacuum change neither. The catalog's tables are included, so this covers the schema and privileges.
 *
 * Of a table that Idunn may not read, such as that of large objects, the server's counters tell whether anybody tried
 * to write. Version 14 may lose or delay counts, so there such a table never looks the same twice.
 */
const TABLES = `SELECT oid, CASE
    WHEN has_table_privilege(oid, 'SELECT') THEN query_to_xml(
      format('SELECT count(*), sum(xmin::text::int8) FROM ONLY %s', oid::regclass), false, true, '')::text
    WHEN pg_relation_size(oid) = 0 THEN 'empty'
    WHEN current_setting('server_version_num')::int >= 150000 AND current_setting('track_counts')::bool THEN concat_ws(
      ' ', pg_stat_get_tuples_inserted(oid), pg_stat_get_tuples_updated(oid), pg_stat_get_tuples_deleted(oid))
    ELSE gen_random_uuid()::text END AS rows
  FROM pg_class WHERE relkind IN ('r', 'm') AND relispopulated AND relpersistence <> 't' AND NOT relisshared
    AND relnamespace IS DISTINCT FROM to_regnamespace('information_schema')
    AND oid NOT IN ('pg_statistic'::regclass, 'pg_statistic_ext_data'::regclass) ORDER BY oid`;

/** The server keeps these outside the database. */
const PROPERTIES = `SELECT datacl::text, datconnlimit, shobj_description(oid, 'pg_database') AS comment,
    ARRAY(SELECT setrole || setconfig::text FROM pg_db_role_setting WHERE setdatabase = d.oid ORDER BY 1) AS settings
  FROM pg_database d WHERE datname = current_database()`;

const SEQUENCES = `SELECT seqrelid::text AS id, (value * sign(seqincrement::numeric))::text AS position
  FROM pg_sequence JOIN pg_class c ON c.oid = seqrelid, LATERAL (SELECT CASE
    WHEN relpersistence <> 't' AND has_sequence_privilege(seqrelid, 'SELECT') THEN pg_sequence_last_value(seqrelid)
  END AS value) AS counted WHERE value IS NOT NULL`;

/** Reads every row of the session's database once. Throws if a row is hidden or a table stays locked. */
export async function fingerprintDatabase(session: Session): Promise<DatabaseFingerprint> {
  await session.query("SET ROLE NONE; SET search_path = pg_catalog; SET row_security = off; SET lock_timeout = '2s'");
  const sequences = await session.query<{ id: string; position: string }>(SEQUENCES);
  if (sequences.length > SEQUENCE_LIMIT) throw new RangeError(`the database has over ${SEQUENCE_LIMIT} sequences`);
  const content = JSON.stringify([await session.query(TABLES), await session.query(PROPERTIES)]);
  return {
    digest: createHash('sha256').update(content).digest('hex'),
    sequences: Object.fromEntries(sequences.map(({ id, position }) => [id, position])),
  };
}
