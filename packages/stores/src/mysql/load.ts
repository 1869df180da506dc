import { messageOf } from '@idunn/kernel';
import { bounded } from '../copy/findings.ts';
import { type DumpBytes, layersOf } from '../server/packings.ts';
import type { Session } from '../server/session.ts';
import type { ReachedDatabase } from './access.ts';
import { createProgram } from './broken-triggers.ts';
import { hasErrno, quote, withSession } from './connection.ts';
import { readToEnd } from './ending.ts';
import { inPieces, SHORT_BYTES } from './large-values.ts';
import { dropLogin, openLogin } from './logins.ts';
import { type LoadedNames, otherDatabasesIn, withoutDatabase } from './names.ts';
import { dropPrograms, keepPrograms, programsIn, type StoredStatement, tablesIn } from './place.ts';
import { createDatabase } from './row.ts';
import { createdBy, stepOf } from './script.ts';

const SYSTEM_DATABASES = ['mysql', 'sys', 'information_schema', 'performance_schema', 'idunn_states'];
/** The limit on views and stored programs, which wait in memory until the load has ended. */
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

/** What a script has left beside its tables. */
interface Loaded {
  readonly programs: readonly StoredStatement[];
  /** The database from which the script was dumped, if the script names it. */
  readonly old: string | null;
  readonly end: 'whole' | 'unknown';
}

/**
 * Loads a script into the new database `name`, with a login that can reach nothing else. Afterwards it has only tables,
 * and what `placeLoaded` needs. Returns warnings. Throws if the script fails.
 */
export async function loadBeside(
  db: ReachedDatabase,
  name: string,
  script: DumpBytes | null,
  signal: AbortSignal,
): Promise<readonly string[]> {
  await createDatabase(db, name);
  await dropLogin(db, 'load');
  const login = await openLogin(db, 'load', undefined, name);
  const { programs, old, end }: Loaded = script
    ? await withSession(login, (session) => run(session, script, db.name), { sendsBytes: true, signal })
    : { programs: [], old: null, end: 'whole' };
  const tables = await tablesIn(db.session, name);
  const objects = new Set([...tables, ...(await programsIn(db.session, name)).map((one) => one.name)]);
  await dropPrograms(db.session, name);
  await dropLogin(db, 'load');
  await keepPrograms(db.session, name, programs);
  return bounded([
    ...(end === 'unknown' ? [warnOfUnknownEnd(await tablesIn(db.session, db.name), tables)] : []),
    ...programs.flatMap(({ statement }) => warnOfNames(statement.toString('latin1'), { own: db.name, old, objects })),
  ]);
}

function warnOfUnknownEnd(live: readonly string[], loaded: readonly string[]): string {
  const lacking = live.filter((table) => !loaded.includes(table));
  const doubt = 'The dump does not mark its end, so Idunn cannot tell whether it is complete.';
  return lacking.length === 0 ? doubt : `${doubt} It lacks these tables of the service: ${lacking.join(', ')}.`;
}

function warnOfNames(program: string, names: LoadedNames): readonly string[] {
  const created = createdBy(program);
  if (created === null) return [];
  return otherDatabasesIn(program, names).map(
    (other) =>
      `The ${created.kind} ${created.name} names the database ${other}, so it will fail in ${names.own}. ` +
      `Create it again without "${other}.", in a migration or in the dump.`,
  );
}

async function run(session: Session, script: DumpBytes, own: string): Promise<Loaded> {
  const programs: StoredStatement[] = [];
  let chosen = null as string | null;
  let isSystem = false;
  let programBytes = 0;
  async function program(text: string, trial = text): Promise<void> {
    programBytes += text.length;
    if (programBytes > PROGRAM_LIMIT_BYTES) throw new Error('its views and stored programs have more than 64 MiB');
    const [row] = await session.query<{ settings: unknown }>(SETTINGS);
    await execute(trial, (statement) => createProgram(session, statement));
    // Copy the statement, since a slice would keep the rows around it in memory.
    programs.push({ settings: String(row?.settings), statement: Buffer.from(text, 'latin1') });
  }
  // A dump names its own mode, and one that does not was written for the server's.
  await session.query('SET sql_mode = DEFAULT');
  const [packet] = await session.query<{ bytes: number }>('SELECT @@max_allowed_packet AS bytes');
  const limitBytes = (packet?.bytes ?? 0) - SHORT_BYTES;
  const end = await readToEnd(script, async (text) => {
    const step = stepOf(text);
    if (step.kind === 'database') {
      isSystem = SYSTEM_DATABASES.includes(step.name);
      if (isSystem) return;
      chosen ??= step.name;
      if (step.name !== chosen)
        throw new Error(`it has the databases ${quote(chosen)} and ${quote(step.name)}: dump only one of them`);
      if (step.options) await program(step.options);
    } else if (step.kind === 'program' && !isSystem) {
      if (createdBy(step.text)?.kind === 'view') await program(withoutDatabase(step.text, chosen ?? own));
      else await program(step.text, step.trial);
    } else if (step.kind === 'run' && (!isSystem || SETS.test(text)))
      await execute(step.text, (statement) => sendWithin(limitBytes, session, statement));
  });
  await session.query('COMMIT');
  return { programs, old: chosen, end };
}

/**
 * Sends a statement, in pieces if it exceeds the limit. The server would answer a longer statement by closing the
 * connection.
 */
async function sendWithin(limitBytes: number, session: Session, text: string): Promise<unknown> {
  if (text.length <= limitBytes) return session.query(text);
  const [client] = await session.query<{ charset: unknown }>('SELECT @@character_set_client AS charset');
  for (const statement of inPieces(text, String(client?.charset))) {
    if (statement.length > limitBytes) throw new Error('it has a statement larger than max_allowed_packet');
    await session.query(statement);
  }
  return null;
}

async function execute(text: string, send: (statement: string) => Promise<unknown>): Promise<unknown> {
  try {
    return await send(text);
  } catch (error) {
    // MySQL 8 has dropped this mode, which every dump of 5.7 and of MariaDB names.
    const without = hasErrno(error, BAD_VALUE) ? text.replace(/NO_AUTO_CREATE_USER,|,?NO_AUTO_CREATE_USER/, '') : text;
    if (without !== text) return execute(without, send);
    // Show only the statement's first words and names, since the rest may be rows.
    const start = /^[\w\s`*/!=]{0,60}/.exec(text)?.[0].replace(/\s+/g, ' ').trim();
    const created = stepOf(text).kind === 'program' ? createdBy(text) : null;
    const place = created ? `in the ${created.kind} ${created.name}` : `at "${start}"`;
    throw Object.assign(error as Error, { message: `${messageOf(error).split('\n')[0]}, ${place}` });
  }
}
