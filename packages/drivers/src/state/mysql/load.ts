import { messageOf } from '@idunn/kernel';
import { type DumpBytes, layersOf } from '../server/packings.ts';
import type { Session } from '../server/session.ts';
import type { MysqlDatabase } from './access.ts';
import { hasErrno, quote, withSession } from './connection.ts';
import { dropLogin, openLogin } from './logins.ts';
import { dropPrograms, keepPrograms, type StoredStatement } from './place.ts';
import { createDatabase } from './row.ts';
import { stepOf } from './script.ts';
import { statementsOf } from './statements.ts';

const SYSTEM_DATABASES = ['mysql', 'sys', 'information_schema', 'performance_schema', 'idunn_states'];
/** Views and stored programs wait in memory until the load has ended. */
const PROGRAM_LIMIT_BYTES = 64 * 1_048_576;
const SETS = /^(?:\/\*!\d+ )?SET /;
const BAD_VALUE = 1231;
/** What a view or a stored program remembers of the session that made it. */
const SETTINGS = `SELECT CONCAT('SET sql_mode = ', QUOTE(@@sql_mode), ', time_zone = ', QUOTE(@@time_zone),
  ', character_set_client = ', QUOTE(@@character_set_client),
  ', collation_connection = ', QUOTE(@@collation_connection)) AS settings`;
const SIGNS =
  /^-- (?:(?:MySQL|MariaDB) dump|phpMyAdmin|Adminer .* (?:MySQL|Maria))|^\/\*M?!\d{5}|^\w[A-Z ]+ TABLE[A-Z ]* `/m;

/** Tells a dump by its content. Returns `null` for any other file, and throws if it cannot be unpacked. */
export async function openMysqlDump(file: string): Promise<(() => DumpBytes) | null> {
  for await (const { head, open } of layersOf(file)) {
    if (/^PGDMP|^-- PostgreSQL database/m.test(head) && !head.includes('ustar'))
      throw new Error('it is a dump of PostgreSQL, which MySQL cannot read');
    // An archive, such as a backup, may begin with a dump. It has zero bytes before that.
    if (SIGNS.test(head.split('\0')[0] ?? '')) return open;
  }
  return null;
}

/**
 * Loads scripts into the new database `name`, with a login that can reach nothing else. Afterwards it has only tables,
 * and what `placeLoaded` needs. Throws if a script fails.
 */
export async function loadBeside(db: MysqlDatabase, name: string, scripts: readonly DumpBytes[], signal: AbortSignal) {
  await createDatabase(db, name);
  await dropLogin(db, 'load');
  const login = await openLogin(db, 'load', undefined, name);
  const programs: StoredStatement[] = [];
  for (const script of scripts)
    await withSession(login, (session) => run(session, script, programs), { sendsBytes: true, signal });
  await dropPrograms(db.session, name);
  await dropLogin(db, 'load');
  await keepPrograms(db.session, name, programs);
}

async function run(session: Session, script: DumpBytes, programs: StoredStatement[]): Promise<void> {
  let [chosen, isSystem, programBytes] = [null as string | null, false, 0];
  async function program(text: string, trial: string): Promise<void> {
    programBytes += text.length;
    if (programBytes > PROGRAM_LIMIT_BYTES) throw new Error('its views and stored programs have more than 64 MiB');
    const [row] = await session.query<{ settings: unknown }>(SETTINGS);
    await execute(session, trial);
    // A copy, since a slice would keep the rows around it in memory.
    programs.push({ settings: String(row?.settings), statement: Buffer.from(text, 'latin1') });
  }
  // A dump names its own mode, and one that does not was written for the server's.
  await session.query('SET sql_mode = DEFAULT');
  for await (const { text } of statementsOf(script)) {
    const step = stepOf(text);
    if (step.kind === 'database') {
      isSystem = SYSTEM_DATABASES.includes(step.name);
      if (isSystem) continue;
      chosen ??= step.name;
      if (step.name !== chosen)
        throw new Error(`it has the databases ${quote(chosen)} and ${quote(step.name)}: dump only one of them`);
      if (step.options) await program(step.options, step.options);
    } else if (step.kind === 'program' && !isSystem) await program(step.text, step.trial);
    else if (step.kind === 'run' && (!isSystem || SETS.test(text))) await execute(session, step.text);
  }
  await session.query('COMMIT');
}

async function execute(session: Session, text: string): Promise<unknown> {
  try {
    return await session.query(text);
  } catch (error) {
    // MySQL 8 has dropped this mode, which every dump of 5.7 and of MariaDB names.
    const without = hasErrno(error, BAD_VALUE) ? text.replace(/NO_AUTO_CREATE_USER,|,?NO_AUTO_CREATE_USER/, '') : text;
    if (without !== text) return execute(session, without);
    // Only words and names, since the rest may be rows.
    const start = /^[\w\s`*/!=]{0,60}/.exec(text)?.[0].replace(/\s+/g, ' ').trim();
    throw Object.assign(error as Error, { message: `${messageOf(error).split('\n')[0]}, at "${start}"` });
  }
}
