// An event writes without a login. During a migration it would meet a half-changed schema, and an undo would drop what
// it wrote. So events pause from before the migration's backup until the next grant.
//
// The paused status is the one of a replica's events. A migration that enables or disables an event overwrites it, and
// one that renames an event keeps it.

import type { Session } from '../server/session.ts';
import type { MysqlDatabase } from './access.ts';
import { hasErrno, NO_TABLE, quote, withSession } from './connection.ts';
import { openLogin, userOf } from './logins.ts';

type Database = Pick<MysqlDatabase, 'session' | 'name'>;
type MysqlEvent = Readonly<Record<'name' | 'definer' | 'mode' | 'zone' | 'charset' | 'collation', string>>;

/** A state has a row here during a pause. `others` lists the events that had the paused status before. */
const PAUSES = `CREATE TABLE IF NOT EXISTS idunn_states.event_pause (id varchar(63) PRIMARY KEY,
  others longtext NOT NULL) ENGINE = InnoDB`;
const PAUSED = ['SLAVESIDE_DISABLED', 'REPLICA_SIDE_DISABLED'];
const NO_SUCH_EVENT = 1539;
const NEEDS_SUPER = 1227;
/** A user who may not see Idunn's tables is not the administrator of a state, and has paused nothing. */
const NOT_PERMITTED = [1044, 1142];

function withoutTable(error: unknown): never[] {
  if (!hasErrno(error, ...NO_TABLE, ...NOT_PERMITTED)) throw error;
  return [];
}

const eventsWith = ({ session, name }: Database, statuses: readonly string[]): Promise<readonly MysqlEvent[]> =>
  session.query<MysqlEvent>(
    `SELECT EVENT_NAME AS name, DEFINER AS definer, SQL_MODE AS mode, TIME_ZONE AS zone,
      CHARACTER_SET_CLIENT AS charset, COLLATION_CONNECTION AS collation
      FROM information_schema.EVENTS WHERE EVENT_SCHEMA = ? AND STATUS IN (?)`,
    [name, statuses],
  );

export async function pausedEvents(db: Database): Promise<readonly MysqlEvent[]> {
  const query = 'SELECT others FROM idunn_states.event_pause WHERE id = ?';
  const [pause] = await db.session.query<{ others: string }>(query, [db.name]).catch(withoutTable);
  if (pause === undefined) return [];
  const others = JSON.parse(pause.others) as readonly string[];
  return (await eventsWith(db, PAUSED)).filter(({ name }) => !others.includes(name));
}

/**
 * Pauses the enabled events. This and `resumeEvents` change the app's password, so no program may hold the lease. Both
 * can be repeated.
 */
export async function pauseEvents(db: MysqlDatabase): Promise<void> {
  const enabled = await eventsWith(db, ['ENABLED']);
  if (enabled.length === 0) return;
  const others = JSON.stringify((await eventsWith(db, PAUSED)).map(({ name }) => name));
  await db.session.query(PAUSES);
  await db.session.query('INSERT IGNORE INTO idunn_states.event_pause VALUES (?, ?)', [db.name, others]);
  await setStatus(db, enabled, 'DISABLE ON SLAVE');
}

export async function resumeEvents(db: MysqlDatabase): Promise<void> {
  await setStatus(db, await pausedEvents(db), 'ENABLE');
  await forgetPause(db);
}

export const forgetPause = ({ session, name }: Database): Promise<unknown> =>
  session.query('DELETE FROM idunn_states.event_pause WHERE id = ?', [name]).catch(withoutTable);

async function setStatus(db: MysqlDatabase, events: readonly MysqlEvent[], status: string): Promise<void> {
  const isOwn = ({ definer }: MysqlEvent): boolean => definer === `${userOf(db, 'app')}@%`;
  for (const [own, group] of Map.groupBy(events, isOwn)) {
    await withSession(own ? await openLogin(db, 'app') : { ...db.admin, database: db.name }, async (session) => {
      for (const event of group) await alter(session, event, status);
    });
  }
}

/**
 * Sets an event's status. `ALTER EVENT` also stores the session's user and settings. Only a superuser may name another
 * user.
 */
async function alter(session: Session, event: MysqlEvent, status: string): Promise<void> {
  const { name, definer, mode, zone, charset, collation } = event;
  const settings = 'SET sql_mode = ?, time_zone = ?, character_set_client = ?, collation_connection = ?';
  await session.query(settings, [mode, zone, charset, collation]);
  const account = definer.split(/@(?!.*@)/).map(quote);
  await session
    .query(`ALTER DEFINER = ${account.join('@')} EVENT ${quote(name)} ${status}`)
    .catch((error: unknown) => hasErrno(error, NO_SUCH_EVENT, NEEDS_SUPER) || Promise.reject(error));
}
