import { type Outcome, ok, pause, refusal, refused } from '@idunn/kernel';
import type { StateDatabase } from './access.ts';
import { hasSqlState, literal } from './connection.ts';
import { type LoginRole, listRole, lockRoles } from './roles.ts';
import { describe, isForeign, type RowVerdict, refusalOf, stopIf, underRow } from './row.ts';

/** The deadline of a lock-out whose caller has none. */
const LOCK_OUT_LIMIT_MS = 30_000;
const LONGEST_POLL_MS = 50;

/**
 * Lists the logins that are under way. A login holds this lock from before its last check until `pg_stat_activity`
 * shows its role.
 */
const LOGINS = `
  SELECT virtualtransaction AS id FROM pg_locks WHERE locktype = 'object' AND classid = 'pg_database'::regclass
    AND objid = (SELECT oid FROM pg_database WHERE datname = $1) AND mode = 'RowExclusiveLock'`;
/**
 * Ends the sessions of the given roles. It also lists those whose role somebody has dropped: they have no name and can
 * still write, but Idunn may not end them.
 */
const TERMINATE = `
  SELECT pid AS id, CASE WHEN usename IS NOT NULL THEN pg_terminate_backend(pid) END FROM pg_stat_activity
  WHERE usename = ANY ($2) OR (datname = $1 AND usesysid IS NOT NULL AND usename IS NULL)`;
const PREPARED = 'SELECT gid AS id FROM pg_prepared_xacts WHERE database = $1';

async function idsOf(db: StateDatabase, text: string, ...values: readonly unknown[]): Promise<readonly string[]> {
  return (await db.session.query<{ id: string }>(text, values)).map(({ id }) => id);
}

/**
 * Step 2: ends the sessions of all locked roles, and confirms that they are gone (P1). `untilMs` is monotonic. Idunn
 * never resolves a prepared transaction, since only its coordinator knows the outcome.
 */
export async function endSessions(db: StateDatabase, untilMs: number): Promise<Outcome<'locked-out'>> {
  const listed = "SELECT name AS id FROM idunn.role WHERE state_id = $1 AND status = 'locked'";
  const locked = await idsOf(db, listed, db.state.stateId);
  if (locked.length === 0) return ok('locked-out');
  const logins = await outlasting(db, untilMs, () => idsOf(db, LOGINS, db.name));
  const [session] = await outlasting(db, untilMs, () => idsOf(db, TERMINATE, db.name, locked));
  if (logins.length > 0) return notProven(db, 'A login', 'Check the load of the server.');
  if (session !== undefined) {
    return notProven(db, `The session ${session}`, `As a superuser, run SELECT pg_terminate_backend(${session}).`);
  }
  const [gid] = (await outlasting(db, untilMs, () => idsOf(db, PREPARED, db.name))).map(literal);
  if (gid !== undefined) {
    return notProven(db, `The prepared transaction ${gid}`, `Run COMMIT PREPARED ${gid} or ROLLBACK PREPARED ${gid}.`);
  }
  await db.session.query("UPDATE idunn.role SET status = 'ended' WHERE name = ANY ($1) AND status = 'locked'", [
    locked,
  ]);
  return ok('locked-out');
}

/** Waits for what `list` finds now, and returns what is left at the deadline. Later ones belong to open roles. */
async function outlasting(
  db: StateDatabase,
  untilMs: number,
  list: () => Promise<readonly string[]>,
): Promise<readonly string[]> {
  let left = await list();
  for (let polls = 1; left.length > 0 && db.clock.monotonicMs() < untilMs; polls++) {
    await pause(db.timers, Math.min(polls, LONGEST_POLL_MS));
    const now = await list();
    left = left.filter((id) => now.includes(id));
  }
  return left;
}

const notProven = (db: StateDatabase, what: string, remedy: string): Outcome<never> =>
  refused(refusal('fence-not-proven', `${what} in the ${describe(db)} has not ended.`, { remedy }));

export interface Locking {
  /** `checks` is PL/pgSQL that may stop the change, and `change` is PL/pgSQL that makes the rest of it. */
  readonly checks: string;
  readonly change: string;
  /** An SQL condition on `idunn.role`. */
  readonly which: string;
}

/** Step 1: locks roles in one transaction with a change of the row (P3). */
export async function lock(
  db: StateDatabase,
  { checks, change, which }: Locking,
  untilMs: number,
): Promise<RowVerdict> {
  const terminate = `PERFORM pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = ANY (
    ARRAY(SELECT name FROM idunn.role WHERE state_id = held.state_id AND (${which})));`;
  for (let isRetry = false; ; isRetry = true) {
    try {
      return await underRow(db, checks, change, isRetry ? terminate : '', lockRoles(db, which));
    } catch (error) {
      // A role that alters itself in an open transaction blocks NOLOGIN: a lock timeout, or a concurrent update.
      if (!hasSqlState(error, '55P03', 'XX000') || (isRetry && db.clock.monotonicMs() >= untilMs)) throw error;
      await pause(db.timers, LONGEST_POLL_MS);
    }
  }
}

async function lockAndEnd(
  db: StateDatabase,
  locking: Locking,
  deadlineMs = LOCK_OUT_LIMIT_MS,
  locked: readonly RowVerdict[] = [],
): Promise<Outcome<'locked-out'>> {
  const untilMs = db.clock.monotonicMs() + deadlineMs;
  const verdict = await lock(db, locking, untilMs);
  // A role is only ever opened under the row.
  if (verdict === 'no-row') return ok('locked-out');
  return verdict === 'done' || locked.includes(verdict) ? endSessions(db, untilMs) : refusalOf(db, verdict);
}

/** Locks a role out for good, with the other roles of its activation, whether or not it was opened (P2). */
export function lockOut(db: StateDatabase, role: LoginRole, deadlineMs?: number): Promise<Outcome<'locked-out'>> {
  const which = `name = ${literal(role.name)} OR activation = ${literal(role.activation ?? null)}`;
  const isTheirs = `EXISTS (SELECT FROM idunn.role
    WHERE name = ${literal(role.name)} AND fleet <> ${literal(db.fleet)})`;
  const checks = stopIf(`${isForeign(db)} AND ${isTheirs}`, 'foreign');
  // The next home of a region has locked every role of this machine, which can open no other.
  return lockAndEnd(db, { checks, change: listRole(db, role, 'dropped'), which }, deadlineMs, ['superseded']);
}

export const lockOutAll = (db: StateDatabase): Promise<Outcome<'locked-out'>> =>
  lockAndEnd(db, { checks: stopIf(isForeign(db), 'foreign'), change: '', which: 'true' });

/** Takes the row from its owner and its holder, under an epoch of at least `epoch`, and perhaps a new `stamp`. */
export function disown(db: StateDatabase, epoch: number, stamp?: number): Promise<Outcome<'locked-out'>> {
  const change = `UPDATE idunn.lease SET activation = NULL, release = NULL, nonce = NULL, claim = NULL,
    ${stamp === undefined ? '' : `stamp = ${stamp},`}
    epoch = greatest(${epoch}, epoch + (activation IS NOT NULL)::int, (claim->>'highestEpoch')::bigint)
    WHERE state_id = held.state_id;`;
  return lockAndEnd(db, { checks: '', change, which: 'true' });
}
