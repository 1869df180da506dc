import { type Outcome, ok } from '@idunn/kernel';
import type { Database } from './access.ts';
import { hasSqlState, identifier, inSession, literal } from './connection.ts';
import { checkServer } from './fitness.ts';
import type { Session } from './port.ts';
import { readRow, refusalOf, type ServerRow, underRow } from './row.ts';
import { ANSWER_LIMIT_MS, SESSION_SETTINGS } from './shared-sessions.ts';
import { CREATE_TABLES } from './tables.ts';
import { formatUrl } from './url.ts';

/** Creating or dropping a database may wait for a checkpoint. */
const SLOW_LIMIT_MS = 120_000;

/** A connection of its own for a slow statement, which would hold up the fences of other states. */
export const inOwnSession = <T>(db: Database, work: (session: Session) => Promise<T>): Promise<T> =>
  inSession(formatUrl(db.admin), work, { answerLimitMs: SLOW_LIMIT_MS });

/** Another host has created the same thing at the same time. `IF NOT EXISTS` does not cover that. */
function ignoreDuplicate(error: unknown): void {
  if (!hasSqlState(error, '23505', '42710', '42P04', '42P06', '42P07')) throw error;
}

export const createTables = (session: Session): Promise<unknown> => session.query(CREATE_TABLES).catch(ignoreDuplicate);

/** Creates the row and the owner in one transaction, so an owner without a row is never Idunn's. */
export async function ensureRow(db: Database): Promise<Outcome<ServerRow>> {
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
      GRANT ${owner} TO CURRENT_USER;
    END IF;
  END`;
  await db.session.query(`DO ${literal(block)}`);
  const row = await readRow(db);
  return row === null ? refusalOf(db, 'no-row') : ok(row);
}

/** Creates whatever the server lacks of the state. A repeat finishes an interrupted call. */
export async function provision(db: Database): Promise<Outcome<ServerRow>> {
  const row = await ensureRow(db);
  if (!row.ok || row.value.database === 'present') return row;
  const name = identifier(db.name);
  await inOwnSession(db, (session) => session.query(`CREATE DATABASE ${name} OWNER ${name}`).catch(ignoreDuplicate));
  const verdict = await underRow(
    db,
    `ALTER DATABASE ${name} OWNER TO ${name}; REVOKE ALL ON DATABASE ${name} FROM PUBLIC;`,
  );
  return verdict === 'done' ? ok({ ...row.value, database: 'present' }) : refusalOf(db, verdict);
}

/** Runs statements in the program's database. Its owner can set a default role there, so the session resets that. */
export async function runInDatabase(db: Database, text: string): Promise<void> {
  const url = formatUrl({ ...db.admin, dbname: db.name });
  await inSession(url, (session) => session.query(`SET ROLE NONE; ${SESSION_SETTINGS}; ${text}`), {
    answerLimitMs: ANSWER_LIMIT_MS,
  });
}
