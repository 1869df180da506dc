import { randomBytes } from 'node:crypto';
import { type Outcome, ok, pause, refusal, refused, shortDigest } from '@idunn/kernel';
import { describeDatabase, type MysqlDatabase, type ReachedDatabase } from './access.ts';
import { hasErrno, quote, withSession } from './connection.ts';
import type { MysqlAddress } from './url.ts';

/** All privileges on a database. They are listed, because the administrator of a hosted server may not grant `ALL`. */
const EVERYTHING = `SELECT, INSERT, UPDATE, DELETE, CREATE, DROP, REFERENCES, INDEX, ALTER, CREATE TEMPORARY TABLES,
  LOCK TABLES, EXECUTE, CREATE VIEW, SHOW VIEW, CREATE ROUTINE, ALTER ROUTINE, EVENT, TRIGGER`;

/**
 * `app` is every writer, and so the definer of all views and stored programs. `load` fills a database beside the live
 * one, and `test` tries the administrator's privileges.
 */
const PRIVILEGES = { app: EVERYTHING, read: 'SELECT, SHOW VIEW', load: EVERYTHING, test: EVERYTHING } as const;
type Role = keyof typeof PRIVILEGES;
export const ROLES = Object.keys(PRIVILEGES) as Role[];

const NO_SUCH_USER = 1396;
const LOOK_EVERY_MS = 20;
const LOCK_OUT_LIMIT_MS = 30_000;
/** The errors of `KILL` for a session that has ended by itself, or is an event's, which ends soon. */
const NOT_KILLED = [1094, 1095];

/**
 * The user name of a role, within MySQL's 32 characters. The digest keeps it apart from accounts that others have made.
 */
export const userOf = ({ name }: ReachedDatabase, role: Role): string =>
  `${name.slice(0, 18)}_${shortDigest(name)}_${role}`;

/** The address, user and password of a role. The password's suffix satisfies the server's `validate_password`. */
export function loginOf(db: ReachedDatabase, role: Role, secret = randomBytes(20).toString('hex')): MysqlAddress {
  return { ...db.admin, user: userOf(db, role), password: `${secret.slice(0, 40)}-Aa1` };
}

async function setPassword({ session }: ReachedDatabase, { user, password }: MysqlAddress): Promise<void> {
  const run = (verb: string) => session.query(`${verb} USER ?@'%' IDENTIFIED BY ?`, [user, password]);
  // MySQL refuses even `CREATE USER IF NOT EXISTS` for a user who is a definer.
  await run('ALTER').catch((error: unknown) => (hasErrno(error, NO_SUCH_USER) ? run('CREATE') : Promise.reject(error)));
}

/** Gives a login a password, by default a random one, and its privileges on one database. */
export async function openLogin(db: ReachedDatabase, role: Role, secret?: string, database = db.name) {
  const login = loginOf(db, role, secret);
  await setPassword(db, login);
  await db.session.query(`GRANT ${PRIVILEGES[role]} ON ${quote(database)}.* TO ?@'%'`, [login.user]);
  // This also fills MySQL's cache of passwords, without which a client needs TLS or the server's public key.
  await withSession(login, async () => {});
  return { ...login, database };
}

export const dropLogin = (db: ReachedDatabase, role: Role): Promise<unknown> =>
  db.session.query("DROP USER IF EXISTS ?@'%'", [userOf(db, role)]);

/**
 * Changes a login's password to one that nobody keeps, ends its sessions, and sees them gone. Idunn logs in as that
 * user for it: everybody may end their own sessions, which not every administrator may do to another's.
 */
export async function lockOut(
  db: MysqlDatabase,
  role: Role,
  limitMs = LOCK_OUT_LIMIT_MS,
): Promise<Outcome<'locked-out'>> {
  const login = loginOf(db, role);
  const untilMs = db.clock.monotonicMs() + limitMs;
  await setPassword(db, login);
  const others = 'SELECT ID AS id FROM information_schema.PROCESSLIST WHERE USER = ? AND ID <> CONNECTION_ID()';
  const isOver = await withSession(
    login,
    async (session) => {
      for (;;) {
        const left = await session.query<{ id: number }>(others, [login.user]);
        if (left.length === 0 || db.clock.monotonicMs() >= untilMs) return left.length === 0;
        for (const { id } of left)
          await session.query('KILL ?', [id]).catch((error) => hasErrno(error, ...NOT_KILLED) || Promise.reject(error));
        await pause(db.timers, LOOK_EVERY_MS);
      }
    },
    { answerLimitMs: LOCK_OUT_LIMIT_MS },
  );
  if (isOver) return ok('locked-out');
  const reason = `A session in the ${describeDatabase(db)} has not ended. It may be rolling back a large transaction.`;
  return refused(refusal('fence-not-proven', reason));
}
