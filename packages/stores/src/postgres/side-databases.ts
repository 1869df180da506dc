import { createHash } from 'node:crypto';
import type { StateContract } from '@idunn/config';
import { liken, originOf, type TextSession } from '@idunn/kernel/postgres';
import { hasSqlState, identifier, NO_PRIVILEGE } from './connection.ts';
import { subscriptionsOf } from './dump-losses.ts';
import { databaseOf } from './names.ts';
import type { Session } from './port.ts';
import { encodingOption } from './provision.ts';

/**
 * A restore loads into an `incoming` database, and renames the state's own to a `replaced` one. A migration keeps a
 * clone as `undo`, or else an empty database with the same `settings`.
 */
type Side = 'incoming' | 'replaced' | 'undo' | 'settings';

/** The SQLSTATE for a template with another encoding or locale. */
const TEMPLATE_DIFFERS = '22023';
/** Whether Idunn may end a session of `pg_stat_activity`. */
export const MAY_END = `(pg_has_role(usesysid, 'USAGE') OR pg_has_role('pg_signal_backend', 'USAGE')
  AND usesysid NOT IN (SELECT oid FROM pg_roles WHERE rolsuper))`;

export const sideDatabaseOf = (state: StateContract, side: Side, restore: string): string =>
  `${databaseOf(state)}_${side}_${createHash('sha256').update(restore).digest('hex').slice(0, 8)}`;

/** The databases that restores and a ladder's loads have left beside the state's own. */
export async function sideDatabases(session: Session, state: StateContract): Promise<readonly string[]> {
  const query = `SELECT datname FROM pg_database WHERE pg_get_userbyid(datdba) = $1 AND starts_with(datname, $1)
    AND substr(datname, length($1) + 1) ~ '^_(incoming|replaced|previous|undo|settings)(_[0-9a-f]{8})?$'`;
  return (await session.query<{ datname: string }>(query, [databaseOf(state)])).map(({ datname }) => datname);
}

const asText = (session: Session): TextSession => ({
  ask: async (query) => (await session.query<Record<string, string>>(query)).flatMap((row) => Object.values(row)),
  perform: (statement) => session.query(statement),
});

/** Creates an empty database with the owner, encoding and locale of the state's own, or with the options `locale`. */
export async function createLike(
  session: Session,
  state: StateContract,
  name: string,
  template: 'template0' | 'template1',
  locale?: string,
): Promise<void> {
  const own = databaseOf(state);
  const origin = (await originOf(asText(session), own)) ?? (await encodingOption(session));
  const tablespace = / TABLESPACE (?:(?:"[^"]*")+|\w+)/.exec(origin)?.[0] ?? '';
  const options = `OWNER ${identifier(own)} ${locale === undefined ? origin : locale + tablespace}`;
  const create = (from: string): Promise<unknown> =>
    session.query(`CREATE DATABASE ${identifier(name)} TEMPLATE ${from} ${options}`);
  await create(template).catch((error: unknown) => {
    if (locale !== undefined || !hasSqlState(error, TEMPLATE_DIFFERS)) throw error;
    return create('template0');
  });
  await session.query(`REVOKE ALL ON DATABASE ${identifier(name)} FROM PUBLIC`);
}

/** Gives a database the privileges, limit and settings of another. */
export async function copySettings(session: Session, from: string, name: string): Promise<void> {
  const perform = (statement: string): Promise<unknown> =>
    session.query(statement).catch((error: unknown) => {
      // What only a superuser can set must not keep the data from coming back.
      if (!hasSqlState(error, NO_PRIVILEGE)) throw error;
    });
  await liken({ ...asText(session), perform }, name, from);
}

/** Names the settings that `copySettings` may not copy. It tries each, and omits the values, which may be secret. */
export async function lostSettings(session: Session, database: string): Promise<readonly string[]> {
  const lost: string[] = [];
  const perform = async (statement: string): Promise<void> => {
    const setting = /^(ALTER .*? SET \S+) TO /s.exec(statement)?.[1];
    if (setting === undefined) return;
    await session.query(`BEGIN; ${statement}`).catch((error: unknown) => {
      if (hasSqlState(error, NO_PRIVILEGE)) lost.push(setting);
    });
    await session.query('ROLLBACK');
  };
  await liken({ ...asText(session), perform }, database, database);
  return lost;
}

/** Names what stays with a database when another one takes its name. */
export async function lostBySwap(session: Session, database: string): Promise<readonly string[]> {
  const query = `SELECT 'the replication slot ' || slot_name AS name FROM pg_replication_slots WHERE database = $1
    UNION ALL ${subscriptionsOf('$1')}`;
  return (await session.query<{ name: string }>(query, [database])).map(({ name }) => name);
}

/** The replication slots of the databases that restores have left. Nobody reads them, so the server keeps all WAL. */
export async function strandedSlots(session: Session, state: StateContract): Promise<readonly string[]> {
  const query = 'SELECT slot_name AS name FROM pg_replication_slots WHERE database = ANY ($1)';
  return (await session.query<{ name: string }>(query, [await sideDatabases(session, state)])).map(({ name }) => name);
}

export const hasDatabase = async (session: Session, name: string): Promise<boolean> =>
  (await session.query('SELECT FROM pg_database WHERE datname = $1', [name])).length > 0;

/** Ends the sessions that Idunn may end. A rename or a drop then waits for them by itself. */
export async function signalSessions(session: Session, database: string): Promise<void> {
  const query = `SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE datname = $1 AND ${MAY_END}`;
  await session.query(query, [database]);
}

/** The roles that have a session in the database which Idunn may not end. */
export async function foreignRolesIn(session: Session, database: string): Promise<readonly string[]> {
  const query = `SELECT DISTINCT usename FROM pg_stat_activity
    WHERE datname = $1 AND usename IS NOT NULL AND NOT ${MAY_END}`;
  return (await session.query<{ usename: string }>(query, [database])).map(({ usename }) => usename);
}

/** Drops a side database and the role that loaded it. The role goes first, since only the database is listed. */
export async function dropSide(session: Session, name: string): Promise<void> {
  await signalSessions(session, name);
  await session.query(`DROP ROLE IF EXISTS ${identifier(name)}`);
  await session.query(`DROP DATABASE IF EXISTS ${identifier(name)}`);
}

/** Drops every database of these sides. A ladder's has no digits in its name, and stays. */
export async function dropSides(session: Session, state: StateContract, sides: readonly Side[]): Promise<void> {
  const isListed = (name: string): boolean => sides.some((side) => name.startsWith(`${databaseOf(state)}_${side}_`));
  for (const name of (await sideDatabases(session, state)).filter(isListed)) await dropSide(session, name);
}
