import type { UndoOutlook } from '@idunn/authority';
import { isLoopback } from '@idunn/config';
import { freeBytesAt, type Refusal, refusal } from '@idunn/kernel';
import { noRoom } from '../server/room.ts';
import type { MysqlDatabase } from './access.ts';
import { quote } from './connection.ts';
import { definitionOf } from './dump/definition.ts';
import { mayBeInexact } from './dump/json.ts';
import { rowsOf } from './dump/rows.ts';
import { type DumpSource, type Inexact, withSource } from './dump/source.ts';
import { columnsOf } from './dump/values.ts';
import { brokenViews } from './dump/views.ts';
import { PIECE_BYTES } from './large-values.ts';
import { userOf } from './logins.ts';
import { programsIn } from './place.ts';
import { whyBusy } from './restore.ts';
import { collationOf } from './row.ts';
import { tablesOf } from './tables.ts';

const MIB = 1_048_576;
const SPARE_BYTES = 64 * MIB;
/** The types whose values can be larger than a packet. */
const LONG_TYPE = /^(?:(?:medium|long)(?:text|blob)|json|geom.*|multi.*|linestring|polygon)$/;
/** Matches the body of an event on which the database's collation has an effect. */
const USES_COLLATION = /\b(?:DECLARE|(?:collation|character_set)_database)\b/i;

export const sizeOf = async (db: MysqlDatabase): Promise<number> =>
  (await tablesOf(db)).reduce((sum, { bytes, indexBytes }) => sum + bytes + indexBytes, 0);

/** What an undo would meet. This reads every long value, so it runs while the service still serves. */
export async function fullOutlook(db: MysqlDatabase): Promise<UndoOutlook> {
  const outlook = await quickOutlook(db);
  const inexact = [
    ...(await withSource(db, null, tryTables)),
    ...(await keysFromOutside(db)),
    ...(await eventsOfOtherCollation(db)),
  ];
  return { ...outlook, obstacles: [...outlook.obstacles, ...inexact.map(obstacleOf)] };
}

/**
 * What an undo would meet, without reading rows. The undo loads the backup beside the live database, so the server
 * needs room for both.
 */
export async function quickOutlook(db: MysqlDatabase): Promise<UndoOutlook> {
  const neededBytes = (await sizeOf(db)) + SPARE_BYTES;
  const [server] = await db.session.query<{ path: string }>('SELECT @@datadir AS path');
  const freeBytes = isLoopback(db.admin.host) ? await freeBytesAt(server?.path ?? '').catch(() => null) : null;
  const needs = `${Math.ceil(neededBytes / MIB)} MiB free on the server, for a second copy of ${db.name}`;
  const cramped = freeBytes !== null && freeBytes < neededBytes ? noRoom(`An undo needs ${needs}.`) : null;
  return {
    obstacles: [cramped, await whyBusy(db)].filter((why) => why !== null),
    losses: await lossesOf(db),
    ...(freeBytes === null && neededBytes > 2 * SPARE_BYTES && { unchecked: needs }),
  };
}

const obstacleOf = ({ what, remedy }: Inexact): Refusal =>
  refusal('migration-backup-incomplete', `A restore cannot bring back ${what}.`, { remedy });

/** Dumps what may be inexact, and discards the script. A rehearsal's copy may have lacked those rows. */
async function tryTables(source: DumpSource): Promise<readonly Inexact[]> {
  for (const table of await tablesOf(source)) {
    const columns = await columnsOf(source, table.name);
    await definitionOf(source, table.name, columns);
    const long = columns.filter(({ type }) => LONG_TYPE.test(type));
    const doubts = long.flatMap(({ name, kind }) => [
      `LENGTH(${quote(name)}) > ${PIECE_BYTES}`,
      ...(kind === 'json' ? [mayBeInexact(quote(name))] : []),
    ]);
    const where = doubts.join(' OR ') || 'FALSE';
    for await (const _ of rowsOf(source, table, columns, { where }));
  }
  return source.inexact;
}

/**
 * Finds the foreign keys that lead here from other databases. Such a key follows its table into the replaced database,
 * which then cannot be dropped.
 */
async function keysFromOutside({ session, name }: MysqlDatabase): Promise<readonly Inexact[]> {
  const query = `SELECT CONSTRAINT_NAME AS name, CONCAT(CONSTRAINT_SCHEMA, '.', TABLE_NAME) AS owner
    FROM information_schema.REFERENTIAL_CONSTRAINTS WHERE UNIQUE_CONSTRAINT_SCHEMA = ? AND CONSTRAINT_SCHEMA <> ?`;
  return (await session.query<Record<'name' | 'owner', string>>(query, [name, name])).map((key) => ({
    what: `the foreign key ${key.name} of ${key.owner}, which is in another database`,
    remedy: 'Drop that key.',
  }));
}

/**
 * Finds the events whose collation a pause would change. An event's variables have the collation that its database had
 * at the last `ALTER EVENT`, and a pause is one.
 */
async function eventsOfOtherCollation(db: MysqlDatabase): Promise<readonly Inexact[]> {
  const query = `SELECT EVENT_NAME AS name, EVENT_DEFINITION AS body, DATABASE_COLLATION AS collation
    FROM information_schema.EVENTS WHERE EVENT_SCHEMA = ? AND STATUS = 'ENABLED'`;
  const events = await db.session.query<Record<'name' | 'body' | 'collation', string>>(query, [db.name]);
  const present = await collationOf(db);
  return events
    .filter(({ body, collation }) => collation !== present && USES_COLLATION.test(body))
    .map(({ name, collation }) => ({
      what: `the collation ${collation} of the variables in the event ${name}`,
      remedy: `Give them the database’s ${present} now: ALTER EVENT ${quote(name)} ENABLE;`,
    }));
}

/** What an undo changes beside the data. A refusal for a broken view would stop the migration that mends it. */
async function lossesOf(db: MysqlDatabase): Promise<readonly string[]> {
  const app = userOf(db, 'app');
  const foreign = (await programsIn(db.session, db.name)).filter(({ definer }) => definer !== `${app}@%`);
  const granted = 'SELECT DISTINCT Routine_name AS name FROM mysql.procs_priv WHERE Db = ? AND User <> ?';
  // The administrator of a hosted server may be unable to read this table.
  const routines = await db.session.query<{ name: string }>(granted, [db.name, app]).catch(() => []);
  return [
    ...(await brokenViews(db)).map((view) => `the query of the broken view ${view}, except as a text`),
    ...foreign.map(({ kind, name, definer }) => `${definer} as the definer of the ${kind.toLowerCase()} ${name}`),
    ...routines.map(({ name }) => `other users’ privileges on the routine ${name}`),
  ];
}
