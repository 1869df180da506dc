import { type Outcome, ok } from '@idunn/kernel';
import type { StateDatabase } from './access.ts';
import { joinRole } from './administration.ts';
import { hasSqlState, identifier, inSession, literal, NO_PRIVILEGE } from './connection.ts';
import { checkServer } from './fitness.ts';
import type { Session } from './port.ts';
import { readRow, refusalOf, type ServerRow, underRow } from './row.ts';
import { ANSWER_LIMIT_MS, SESSION_SETTINGS } from './shared-sessions.ts';
import { CREATE_TABLES } from './tables.ts';
import { formatUrl } from './url.ts';

/** Creating or dropping a database may wait for a checkpoint. */
const SLOW_LIMIT_MS = 120_000;

/** A connection of its own for a slow statement, which would hold up the fences of other states. */
export const inOwnSession = <T>(db: StateDatabase, work: (session: Session) => Promise<T>): Promise<T> =>
  inSession(formatUrl(db.admin), work, { answerLimitMs: SLOW_LIMIT_MS });

/**
 * Ignores the error if another host has created the same thing at the same time. `IF NOT EXISTS` does not cover that.
 */
function ignoreDuplicate(error: unknown): void {
  if (!hasSqlState(error, '23505', '42710', '42P04', '42P06', '42P07')) throw error;
}

export const createTables = (session: Session): Promise<unknown> => session.query(CREATE_TABLES).catch(ignoreDuplicate);

/** Creates the row and the owner in one transaction, so an owner without a row is never Idunn's. */
export async function ensureRow(db: StateDatabase): Promise<Outcome<ServerRow>> {
  const fit = await checkServer(db);
  if (!fit.ok) return fit;
  const known = await readRow(db);
  if (known?.database === 'present') return ok(known);
  await createTables(db.session);
  const owner = identifier(db.name);
  const block = `BEGIN
    INSERT INTO idunn.lease (state_id, epoch, state_schema)
    VALUES (${literal(db.state.stateId)}, 0, ${literal(db.state.schema)}) ON CONFLICT DO NOTHING;
    IF FOUND OR NOT EXISTS (SELECT FROM pg_roles WHERE rolname = ${literal(db.name)}) THEN
      CREATE ROLE ${owner} NOLOGIN;
      ${joinRole(db.name)}
    END IF;
  END`;
  await db.session.query(`DO ${literal(block)}`);
  const row = await readRow(db);
  return row === null ? refusalOf(db, 'no-row') : ok(row);
}

/** The encoding option of a new database. A server without a locale defaults to SQL_ASCII, which knows only bytes. */
export async function encodingOption(session: Session): Promise<string> {
  const unencoded = await session.query(`SELECT FROM pg_database
    WHERE datname = 'template1' AND pg_encoding_to_char(encoding) = 'SQL_ASCII' AND datctype IN ('C', 'POSIX')`);
  return unencoded.length > 0 ? "ENCODING 'UTF8'" : '';
}

async function createDatabase(session: Session, name: string): Promise<void> {
  const encoding = await encodingOption(session);
  const options = encoding && `TEMPLATE template0 ${encoding}`;
  await session.query(`CREATE DATABASE ${identifier(name)} OWNER ${identifier(name)} ${options}`);
}

/**
 * Lets the owner use the schema `public`. At Azure, that belongs to the provider's role, of which Idunn's is a member.
 */
export async function openPublicSchema(url: string, owner: string): Promise<void> {
  const block = `BEGIN IF NOT has_schema_privilege(${literal(owner)}, to_regnamespace('public'), 'CREATE') THEN
    GRANT ALL ON SCHEMA public TO ${identifier(owner)}; END IF; END`;
  await inSession(url, (session) => session.query(`DO ${literal(block)}`)).catch((error: unknown) => {
    // A program may well keep its tables in another schema.
    if (!hasSqlState(error, NO_PRIVILEGE)) throw error;
  });
}

/** Creates whatever the server lacks of the state. A repeat finishes an interrupted call. */
export async function provision(db: StateDatabase): Promise<Outcome<ServerRow>> {
  const row = await ensureRow(db);
  if (!row.ok || row.value.database === 'present') return row;
  const name = identifier(db.name);
  await inOwnSession(db, (session) => createDatabase(session, db.name).catch(ignoreDuplicate));
  await openPublicSchema(formatUrl({ ...db.admin, dbname: db.name }), db.name);
  const verdict = await underRow(
    db,
    `ALTER DATABASE ${name} OWNER TO ${name}; REVOKE ALL ON DATABASE ${name} FROM PUBLIC;`,
  );
  return verdict === 'done' ? ok({ ...row.value, database: 'present' }) : refusalOf(db, verdict);
}

/** Runs statements in the program's database. Its owner can set a default role there, so the session resets that. */
export async function runInDatabase(db: StateDatabase, text: string): Promise<void> {
  const url = formatUrl({ ...db.admin, dbname: db.name });
  await inSession(url, (session) => session.query(`SET ROLE NONE; ${SESSION_SETTINGS}; ${text}`), {
    answerLimitMs: ANSWER_LIMIT_MS,
  });
}
