import { join } from 'node:path';
import { type Outcome, ok, refused } from '@idunn/kernel';
import { fileChunks } from '@idunn/kernel/helper';
import { runProgram } from '@idunn/kernel/postgres';
import { dumpNameOf, noDatabase } from '../backups/stores.ts';
import { whyNoRoomForDump } from '../server/room.ts';
import { bytesOf, type TableSize } from '../server/selection.ts';
import type { SnapshotOrder, StoreSnapshot } from '../store/port.ts';
import type { MysqlDatabase } from './access.ts';
import { clientWords, findMysqlProgram, type MysqlProgram, versionOf } from './programs.ts';
import { statementsOf } from './statements.ts';

interface MysqlTable extends TableSize {
  readonly engine: string | null;
  readonly type: string;
  readonly indexBytes: number;
}

/** The arguments for all of a database. */
export const WHOLE = ['--routines', '--events', '--databases'];
const INSERT = /^INSERT INTO `((?:[^`]|``)+)` (\()?/;

export async function tablesOf({ session, name }: MysqlDatabase): Promise<readonly MysqlTable[]> {
  const query = `SELECT TABLE_NAME AS name, ENGINE AS engine, TABLE_TYPE AS type, DATA_LENGTH AS bytes,
    INDEX_LENGTH AS indexBytes FROM information_schema.TABLES
    WHERE TABLE_SCHEMA = ? AND TABLE_TYPE IN ('BASE TABLE', 'SYSTEM VERSIONED') ORDER BY 1`;
  return (await session.query<MysqlTable>(query, [name])).map((table) => ({ ...table, isReadable: true }));
}

/** Throws with the program's output if it fails. */
export async function runDump(
  { admin }: MysqlDatabase,
  program: MysqlProgram,
  { file, words, signal }: { readonly file: string; readonly words: readonly string[]; readonly signal: AbortSignal },
): Promise<void> {
  const { argv, variables } = clientWords(program, admin);
  // Each of these would need a privilege that the administrator of a hosted server lacks.
  const modest = program.product === 'MySQL' ? ['--set-gtid-purged=OFF', '--column-statistics=0'] : [];
  const options = ['--no-tablespaces', '--max-allowed-packet=1G', `--result-file=${file}`, ...modest];
  await runProgram(program.file, [...argv, ...options, ...words], { variables, signal });
}

/** Dumps the state's database as it was at one moment, and counts the rows of that dump. */
export async function dumpDatabase(
  db: MysqlDatabase,
  { work, about }: SnapshotOrder,
  path: string | undefined,
  signal: AbortSignal,
): Promise<Outcome<StoreSnapshot>> {
  const found = await db.session.query('SELECT 1 FROM information_schema.SCHEMATA WHERE SCHEMA_NAME = ?', [db.name]);
  if (found.length === 0) return noDatabase(about.target);
  const version = await versionOf(db.session);
  const program = version.ok ? await findMysqlProgram('dump', version.value, path) : version;
  if (!program.ok) return program;
  const [tables, file] = [await tablesOf(db), join(work, 'dump', dumpNameOf('mysql'))];
  const cramped = await whyNoRoomForDump(join(work, 'dump'), bytesOf(tables));
  if (cramped !== null) return refused(cramped);
  // Only InnoDB has snapshots. With any other engine, writers wait until the dump has ended.
  const moment = tables.every(({ engine }) => engine === 'InnoDB') ? '--single-transaction' : '--lock-tables';
  await runDump(db, program.value, { file, words: [moment, ...WHOLE, db.name], signal });
  const rows: Record<string, number> = Object.fromEntries(tables.map(({ name }) => [`${db.storeId}/${name}`, 0]));
  for await (const { text, groups } of statementsOf(fileChunks(file, { signal }))) {
    const [, table, columns] = INSERT.exec(text) ?? [];
    const key = `${db.storeId}/${Buffer.from(table?.replaceAll('``', '`') ?? '', 'latin1').toString()}`;
    if (Object.hasOwn(rows, key)) rows[key] = (rows[key] ?? 0) + groups - (columns ? 1 : 0);
  }
  const warnings = (await lostByDump(db)).map((lost) => `The backup lacks ${lost}.`);
  return ok({ dump: file, rows, warnings });
}

export const lostByDump = async (db: MysqlDatabase): Promise<readonly string[]> =>
  (await tablesOf(db)).flatMap(({ name, type }) => (type === 'BASE TABLE' ? [] : `the history of the table ${name}`));
