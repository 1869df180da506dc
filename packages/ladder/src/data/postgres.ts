import { existsSync } from 'node:fs';
import { join } from 'node:path';
import {
  absent,
  type ChangedRows,
  type Evidence,
  type Outcome,
  ok,
  refusal,
  refused,
  rowsOfTags,
  seen,
  unknown,
} from '@idunn/kernel';
import { dump, giveAll, liken, literal, originOf, PostgresError } from '@idunn/kernel/postgres';
import type { Slot } from '../ladder/model.ts';
import { load } from '../postgres/dump.ts';
import { type AppControl, standing } from './app-control.ts';
import type { AppData } from './app-data.ts';
import { entitled } from './entitled.ts';
import { copyDiscarded, neutralisedLines, withNeutralisingLoad } from './neutralising-load.ts';
import {
  inSession,
  POSTGRES_PROGRAMS,
  type PostgresConnection,
  type PostgresPrograms,
  type PsqlSession,
  reaching,
} from './postgres-programs.ts';
import { part } from './report.ts';
import type { Watermark } from './watermark.ts';

export interface PostgresOptions {
  /** A human-readable description of the data. */
  readonly description: string;
  /** The database of a slot. Loading also makes `<database>_incoming` and keeps `<database>_previous`. */
  readonly locate: (slot: Slot) => PostgresConnection;
  readonly standing: AppControl;
  /** The tables (`table` or `schema.table`) that give the watermark. Without this, the watermark is unknown. */
  readonly watermark?: {
    readonly mark?: { readonly table: string; readonly column: string };
    readonly count: readonly string[];
  };
  /** Named statements that remove a copy's outside effects. They run once on a loaded copy, in one transaction. */
  readonly neutralise?: readonly { readonly what: string; readonly statement: string }[];
  readonly programs?: PostgresPrograms;
}

/** The name of the dump in a staging directory. */
export const POSTGRES_DUMP = 'database.pgdump';
/** The database to connect to when creating and renaming others. */
const MAINTENANCE_DATABASE = 'postgres';
/** PostgreSQL cuts names to 63 bytes. Past this length, `NAME`, `NAME_incoming` and `NAME_previous` would collide. */
const NAME_LIMIT_BYTES = 61;

/**
 * An application's data in one PostgreSQL database. `pg_dump` dumps it in its custom format while the application runs,
 * including sequences and large objects. It is restored into a new database, which replaces the old one in one
 * transaction and keeps its locale, owner, privileges, limit and settings. Everything in it belongs to that owner, or
 * to the loading user if there was no database.
 */
export function postgresData(options: PostgresOptions): AppData {
  const { locate, programs = POSTGRES_PROGRAMS } = options;

  return withNeutralisingLoad({
    describe: () => options.description,
    ...standing(options.standing),

    dump: (slot, staging) =>
      answered(locate(slot), (connection) =>
        inSession(connection, programs, async (session) => {
          // The dump and the watermark come from the same snapshot.
          await session.ask('BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY');
          const [snapshot = ''] = await session.ask('SELECT pg_export_snapshot()');
          const watermark = options.watermark ? await watermarkOf(session, options.watermark) : null;
          const [tables = ''] = await session.ask(COUNT_TABLES);
          const roles = await session.ask(OWNING_ROLES);
          const argv = ['--no-privileges', `--snapshot=${snapshot}`];
          const [version] = await session.ask('SHOW server_version_num');
          const pgDump = programs.pgDumpFor?.(Math.floor(Number(version) / 10_000)) ?? programs.pgDump;
          await dump(pgDump, { ...reaching(connection, programs), file: join(staging, POSTGRES_DUMP), argv });
          const foreign = part.skipped(
            'owners and privileges',
            'what is loaded belongs to the owner of the database that it replaces',
          );
          const parts = [part.complete('database', Number(tables)), part.optional(foreign)];
          return ok({ parts, watermark, appMeta: { roles } });
        }),
      ),

    async load({ neutralises, beforeExchange }, clearance, slot, staging, token) {
      const may = entitled(clearance, slot, token);
      if (!may.ok) return may;
      const file = join(staging, POSTGRES_DUMP);
      if (!existsSync(file))
        return refused(refusal('data-unusable', `The copy cannot be loaded: ${file} does not exist.`));
      if (Buffer.byteLength(locate(slot).database) > NAME_LIMIT_BYTES) {
        const reason = `The copy cannot be loaded: the name of the database of ${slot.name} is too long.`;
        const remedy = `Give the database a name of at most ${NAME_LIMIT_BYTES} bytes.`;
        return refused(refusal('data-unusable', reason, { remedy }));
      }
      return answered(locate(slot), (connection) =>
        inSession(maintenanceOf(connection), programs, async (maintenance) => {
          const names = namesFor(connection);
          const replaced = await begin(maintenance, names);
          const incoming = { ...connection, database: names.incoming };
          await load(programs.pgRestore, { ...reaching(incoming, programs), file });
          const tables = await settled(incoming, programs, names);
          // Copy the slot's connection limit and settings only now. They could have blocked the load, but the
          // neutralising statements may need the slot's search path.
          if (replaced) await liken(maintenance, names.incoming, names.own);
          const done = neutralises ? await neutralise(incoming, options) : ok([]);
          if (!done.ok) {
            await maintenance.ask(`DROP DATABASE ${quoted(names.incoming)}`);
            return copyDiscarded(slot, done.refusal);
          }
          const ready = await beforeExchange(done.value);
          if (!ready.ok) {
            await maintenance.ask(`DROP DATABASE ${quoted(names.incoming)}`);
            return ready;
          }
          await exchange(maintenance, names, replaced);
          const parts = [part.complete('database', tables)];
          return ok({ parts, neutralised: neutralisedLines(done.value), changedRows: done.value });
        }),
      );
    },

    async watermark(slot): Promise<Evidence<Watermark>> {
      if (options.watermark === undefined) return unknown('no watermark is configured');
      const connection = locate(slot);
      const { watermark } = options;
      try {
        const found = await inSession(maintenanceOf(connection), programs, (session) =>
          existing(session, connection.database),
        );
        if (!found) return absent;
        return seen(await inSession(connection, programs, (session) => watermarkOf(session, watermark)));
      } catch (error) {
        if (!(error instanceof PostgresError)) throw error;
        return unknown(error.message);
      }
    },

    async neutraliseAfterLoad(clearance, slot, token) {
      const may = entitled(clearance, slot, token);
      if (!may.ok) return may;
      const done = await neutralise(locate(slot), options);
      return done.ok ? ok(neutralisedLines(done.value)) : done;
    },
  });
}

function neutralise(database: PostgresConnection, options: PostgresOptions): Promise<Outcome<readonly ChangedRows[]>> {
  const { programs = POSTGRES_PROGRAMS } = options;
  return answered(database, (connection) =>
    inSession(connection, programs, async (session) => {
      const done: ChangedRows[] = [];
      // Override the database's settings, which are meant for its application.
      await session.ask('BEGIN READ WRITE');
      await session.ask('SET LOCAL statement_timeout TO 0');
      for (const { what, statement } of options.neutralise ?? [])
        done.push({ what, rows: rowsOfTags(await session.perform(statement)) });
      await session.ask('COMMIT');
      return ok(done);
    }),
  );
}

const OWN_SCHEMAS = "nspname NOT LIKE 'pg\\_%' AND nspname <> 'information_schema'";
const COUNT_TABLES = `SELECT count(*) FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
  WHERE relkind IN ('r', 'p') AND ${OWN_SCHEMAS}`;
/** The roles that own the tables in the source. They are reported, but not carried over. */
const OWNING_ROLES = `SELECT DISTINCT pg_get_userbyid(relowner) FROM pg_class c JOIN pg_namespace n
  ON n.oid = c.relnamespace WHERE ${OWN_SCHEMAS} ORDER BY 1`;

const maintenanceOf = (connection: PostgresConnection): PostgresConnection => ({
  ...connection,
  database: MAINTENANCE_DATABASE,
});

interface Names {
  readonly own: string;
  readonly incoming: string;
  readonly previous: string;
}

const namesFor = ({ database }: PostgresConnection): Names => ({
  own: database,
  incoming: `${database}_incoming`,
  previous: `${database}_previous`,
});

const existing = async (session: PsqlSession, database: string): Promise<boolean> =>
  (await session.ask(`SELECT 1 FROM pg_database WHERE datname = ${literal(database)}`)).length > 0;

/**
 * Creates the new, empty database with the options of the one that it will replace. Returns whether that one exists.
 */
async function begin(session: PsqlSession, { own, incoming }: Names): Promise<boolean> {
  await session.ask(`DROP DATABASE IF EXISTS ${quoted(incoming)}`);
  const origin = await originOf(session, own);
  await session.ask(`CREATE DATABASE ${quoted(incoming)} TEMPLATE template0 ${origin ?? ''}`);
  return origin !== null;
}

/** Sets the owners and the planner's statistics. Returns the number of tables loaded. */
const settled = (incoming: PostgresConnection, programs: PostgresPrograms, { own }: Names): Promise<number> =>
  inSession(incoming, programs, async (session) => {
    await giveAll(session, own);
    await session.ask('ANALYZE');
    return Number((await session.ask(COUNT_TABLES))[0]);
  });

/**
 * Swaps the databases in one transaction, so a client finds either the old one or the new one. It fails if a session is
 * still connected.
 */
async function exchange(session: PsqlSession, { own, incoming, previous }: Names, replaced: boolean): Promise<void> {
  await session.ask(`DROP DATABASE IF EXISTS ${quoted(previous)}`);
  await session.ask('BEGIN');
  if (replaced) await session.ask(`ALTER DATABASE ${quoted(own)} RENAME TO ${quoted(previous)}`);
  await session.ask(`ALTER DATABASE ${quoted(incoming)} RENAME TO ${quoted(own)}`);
  await session.ask('COMMIT');
}

async function watermarkOf(
  session: PsqlSession,
  { mark, count }: NonNullable<PostgresOptions['watermark']>,
): Promise<Watermark> {
  const magnitude: Record<string, number> = {};
  for (const table of count)
    magnitude[table] = Number((await session.ask(`SELECT count(*) FROM ${tableNamed(table)}`))[0]);
  const newest = mark && (await session.ask(newestOf(mark)))[0];
  return { mark: newest === undefined || newest === '' ? null : newest, magnitude };
}

/** Formats timestamps as UTC, so that two servers' values are comparable. Other types become text. */
function newestOf({ table, column }: { readonly table: string; readonly column: string }): string {
  return `SELECT CASE WHEN pg_typeof(newest)::text LIKE 'timestamp%'
    THEN to_char(newest::text::timestamptz AT TIME ZONE 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS.US"Z"') ELSE newest::text END
    FROM (SELECT max(${quoted(column)}) AS newest FROM ${tableNamed(table)}) AS marks`;
}

const quoted = (name: string): string => `"${name.replaceAll('"', '""')}"`;
const tableNamed = (name: string): string => name.split('.').map(quoted).join('.');

async function answered<T>(
  connection: PostgresConnection,
  work: (connection: PostgresConnection) => Promise<Outcome<T>>,
): Promise<Outcome<T>> {
  try {
    return await work(connection);
  } catch (error) {
    if (!(error instanceof PostgresError)) throw error;
    return refused(
      refusal('data-not-reached', `The database ${connection.database} could not be used: ${error.message}.`),
    );
  }
}
