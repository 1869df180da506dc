// Idunn writes its dumps itself. `mysqldump` rounds each FLOAT, fails on a broken view, and writes rows that the same
// server refuses. The result is still a plain script, which the server's client and older versions of Idunn load.

import { writeFile } from 'node:fs/promises';
import type { Session } from '../../server/session.ts';
import type { ReachedDatabase } from '../access.ts';
import { quote } from '../connection.ts';
import { collationOf } from '../row.ts';
import { ROWS_MODE } from '../script.ts';
import { tablesOf } from '../tables.ts';
import { toBytes } from '../text.ts';
import { definitionOf } from './definition.ts';
import { rowsOf } from './rows.ts';
import { type DumpSource, firstRow, withSource } from './source.ts';
import { programsOf } from './stored-programs.ts';
import { columnsOf } from './values.ts';
import { brokenViews, viewsOf } from './views.ts';

/** A load takes the rows and columns as they are, whatever the server would demand of new ones. */
const LOAD_SETTINGS = `SET @OLD_SQL_MODE = @@sql_mode, NAMES utf8mb4, sql_mode = '${ROWS_MODE}', time_zone = '+00:00',
  foreign_key_checks = 0 /*M! , check_constraint_checks = 0 */
  /*!80027 , explicit_defaults_for_timestamp = 1 */ /*M!101001 , explicit_defaults_for_timestamp = 1 */`;
const SEQUENCES = `SELECT TABLE_NAME AS name FROM information_schema.TABLES
  WHERE TABLE_SCHEMA = ? AND TABLE_TYPE = 'SEQUENCE' ORDER BY 1`;

export interface DumpOrder {
  readonly file: string;
  readonly signal: AbortSignal;
  /** Lets writers wait, if that is the only way to get one moment of all tables. */
  readonly mayLock?: boolean;
  /** These tables get no rows. */
  readonly leftOut?: readonly string[];
  readonly withoutHistory?: boolean;
  /** Reads something else at the moment of the dump. */
  readonly inSnapshot?: (session: Session) => Promise<void>;
}

export interface WrittenDump extends Pick<DumpSource, 'rows' | 'inexact'> {
  readonly brokenViews: readonly string[];
}

/** Writes all of a database to a file, which it replaces. Throws if the server or the disk fails. */
export function writeDump(db: ReachedDatabase, order: DumpOrder): Promise<WrittenDump> {
  return withSource(db, order.signal, async (source) => {
    const broken = await brokenViews(source);
    async function* script(): AsyncGenerator<string> {
      yield `-- ${source.isMariadb ? 'MariaDB' : 'MySQL'} dump, written by Idunn\n`;
      for await (const statement of statementsFor(source, order, broken)) yield `${statement};\n`;
      yield '-- Dump completed\n';
    }
    await writeFile(order.file, script(), { encoding: 'latin1', mode: 0o600 });
    return { rows: source.rows, inexact: source.inexact, brokenViews: broken };
  });
}

async function* statementsFor(source: DumpSource, order: DumpOrder, broken: readonly string[]): AsyncGenerator<string> {
  const collation = await collationOf(source);
  yield LOAD_SETTINGS;
  yield `CREATE DATABASE IF NOT EXISTS ${quote(source.name)} COLLATE ${collation}`;
  yield `USE ${quote(source.name)}`;
  const sequences = await source.session.query<{ name: string }>(SEQUENCES, [source.name]);
  for (const { name } of sequences) {
    const [, statement = ''] = await firstRow(source, `SHOW CREATE SEQUENCE ${quote(name)}`);
    yield* [toBytes(`DROP SEQUENCE IF EXISTS ${quote(name)}`), statement];
  }
  yield* tablesFor(source, order);
  // A sequence has no snapshot. Read after the rows, it is ahead of them all.
  for (const { name } of sequences) {
    const [next, round] = await firstRow(source, `SELECT next_not_cached_value, cycle_count FROM ${quote(name)}`);
    yield toBytes(`DO SETVAL(${quote(name)}, ${next}, 0, ${round})`);
  }
  yield* programsOf(source, 'routines', collation);
  yield "SET sql_mode = ''";
  yield* viewsOf(source, broken);
  yield* programsOf(source, 'triggers', collation);
  yield* programsOf(source, 'events', collation);
  yield 'SET sql_mode = @OLD_SQL_MODE';
}

async function* tablesFor(source: DumpSource, order: DumpOrder): AsyncGenerator<string> {
  const { session } = source;
  const tables = await tablesOf(source);
  // Only InnoDB has snapshots.
  const locks = order.mayLock === true && tables.some(({ engine }) => engine !== 'InnoDB');
  if (locks) await session.query(`LOCK TABLES ${tables.map(({ name }) => `${quote(name)} READ`).join()}`);
  else {
    await session.query('SET TRANSACTION ISOLATION LEVEL REPEATABLE READ');
    await session.query('START TRANSACTION WITH CONSISTENT SNAPSHOT');
    await session.query('SAVEPOINT unlocked');
  }
  await order.inSnapshot?.(session);
  for (const table of tables) {
    // From this read until the rollback, nobody can change the table's definition.
    await session.query(`SELECT 1 FROM ${quote(table.name)} LIMIT 0`);
    const columns = await columnsOf(source, table.name);
    yield toBytes(`DROP TABLE IF EXISTS ${quote(table.name)}`);
    yield await definitionOf(source, table.name, columns);
    if (!order.leftOut?.includes(table.name)) yield* rowsOf(source, table, columns, order);
    if (!locks) await session.query('ROLLBACK TO SAVEPOINT unlocked');
  }
  await session.query(locks ? 'UNLOCK TABLES' : 'COMMIT');
}
