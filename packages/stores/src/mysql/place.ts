import type { Session } from '../server/session.ts';
import type { ReachedDatabase } from './access.ts';
import { createProgram, dropLentColumns } from './broken-triggers.ts';
import { quote, withSession } from './connection.ts';
import { forgetPause } from './events.ts';
import { openLogin } from './logins.ts';
import { createDatabase } from './row.ts';

/** A statement that makes a view or a stored program, after the `SET` that it needs. */
export interface StoredStatement {
  readonly settings: string;
  readonly statement: Buffer;
}

/** The table of those statements. It moves with the other tables, so its database shows whether they have moved. */
export const PROGRAMS = 'idunn$programs';

/**
 * The queries that list views and stored programs. Events come first, so that none runs on half of the rest. A package
 * takes its body with it.
 */
const OBJECTS = [
  ["'EVENT'", 'EVENTS', 'EVENT'],
  ["'TRIGGER'", 'TRIGGERS', 'TRIGGER'],
  ["'VIEW'", 'VIEWS', 'TABLE'],
  ['ROUTINE_TYPE', 'ROUTINES', 'ROUTINE'],
].map(
  ([kind, table, prefix]) => `SELECT ${kind} AS kind, ${prefix}_NAME AS name, DEFINER AS definer
    FROM information_schema.${table} WHERE ${prefix}_SCHEMA = ?`,
);

type StoredProgram = Readonly<Record<'kind' | 'name' | 'definer', string>>;

const inside = (database: string, name: string): string => `${quote(database)}.${quote(name)}`;

export async function programsIn(session: Session, database: string): Promise<readonly StoredProgram[]> {
  const found: StoredProgram[] = [];
  for (const query of OBJECTS) found.push(...(await session.query<StoredProgram>(query, [database])));
  return found;
}

export async function dropPrograms(session: Session, database: string): Promise<void> {
  for (const { kind, name } of await programsIn(session, database)) {
    // MariaDB knows packages only in this mode, which must be set before it parses the statement.
    const isPackage = kind.startsWith('PACKAGE');
    if (isPackage) await session.query('SET @mode = @@sql_mode, sql_mode = ORACLE');
    await session.query(`DROP ${kind} IF EXISTS ${inside(database, name)}`);
    if (isPackage) await session.query('SET sql_mode = @mode');
  }
}

export async function keepPrograms(session: Session, database: string, programs: readonly StoredStatement[]) {
  const table = inside(database, PROGRAMS);
  await session.query(`CREATE TABLE ${table} (n int PRIMARY KEY, settings text, statement longblob) ENGINE = InnoDB`);
  for (const [n, { settings, statement }] of programs.entries())
    await session.query(`INSERT INTO ${table} VALUES (?, ?, ?)`, [n, settings, statement]);
}

export async function tablesIn(session: Session, database: string): Promise<readonly string[]> {
  const query =
    "SELECT TABLE_NAME AS name FROM information_schema.TABLES WHERE TABLE_SCHEMA = ? AND TABLE_TYPE <> 'VIEW'";
  return (await session.query<{ name: string }>(query, [database])).map(({ name }) => name);
}

/**
 * Makes what `loadBeside` has loaded the content of the state's database, and moves the old tables to `replaced`. MySQL
 * cannot rename a database, so one statement renames all tables. A repeat finishes an interrupted call.
 */
export async function placeLoaded(db: ReachedDatabase, incoming: string, replaced: string): Promise<void> {
  const { session, name } = db;
  for (const database of [name, replaced]) await createDatabase(db, database);
  await dropPrograms(session, name);
  await forgetPause(db);
  const loaded = await tablesIn(session, incoming);
  if (loaded.includes(PROGRAMS)) {
    const move = (table: string, from: string, to: string) => `${inside(from, table)} TO ${inside(to, table)}`;
    const out = (await tablesIn(session, name)).map((table) => move(table, name, replaced));
    const into = loaded.map((table) => move(table, incoming, table === PROGRAMS ? replaced : name));
    await session.query(`RENAME TABLE ${[...out, ...into].join(', ')}`);
  }
  await mendSequences(db, incoming);
  await dropLentColumns(session, name);
  const programs = await session.query<StoredStatement>(`SELECT * FROM ${inside(replaced, PROGRAMS)} ORDER BY n`);
  // Run them as the service's login, which becomes their definer. A dump's statements get no more privileges than that.
  await withSession(await openLogin(db, 'app'), (own) => replay(own, programs), { sendsBytes: true });
}

/** In MariaDB, a column's default keeps naming the database in which its sequence was made. */
async function mendSequences(db: ReachedDatabase, incoming: string): Promise<void> {
  const { session, name } = db;
  const query = `SELECT TABLE_NAME AS \`table\`, COLUMN_NAME AS \`column\`, COLUMN_DEFAULT AS value
    FROM information_schema.COLUMNS WHERE TABLE_SCHEMA = ? AND COLUMN_DEFAULT LIKE ?`;
  const found = await session.query<Record<'table' | 'column' | 'value', string>>(query, [name, `%\`${incoming}\`.%`]);
  if (found.length === 0) return;
  await withSession(await openLogin(db, 'app'), async (own) => {
    for (const { table, column, value } of found) {
      const mended = value.replaceAll(`${quote(incoming)}.`, '');
      await own.query(`ALTER TABLE ${quote(table)} ALTER ${quote(column)} SET DEFAULT (${mended})`);
    }
  });
}

/**
 * Creates the views and stored programs. One that fails is tried again after the others, because a view may read a
 * later one.
 */
async function replay(session: Session, programs: readonly StoredStatement[]): Promise<void> {
  const failed: { readonly program: StoredStatement; readonly error: unknown }[] = [];
  for (const program of programs) {
    await session.query(program.settings);
    await createProgram(session, program.statement.toString('latin1')).catch((error) =>
      failed.push({ program, error }),
    );
  }
  if (failed.length === 0) return;
  if (failed.length === programs.length) throw failed[0]?.error;
  await replay(
    session,
    failed.map(({ program }) => program),
  );
}
