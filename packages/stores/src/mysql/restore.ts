import type { StateContract } from '@idunn/config';
import { messageOf, type Outcome, ok, type Refusal, refusal, refused, shortDigest } from '@idunn/kernel';
import { MARKS } from '@idunn/kernel/messages';
import type { ServerRestore } from '../store/server-port.ts';
import { describeDatabase, type MysqlAccess, type MysqlDatabase, type ReachedDatabase } from './access.ts';
import { quote } from './connection.ts';
import { remedyForError } from './faults.ts';
import { loadBeside, openMysqlDump } from './load.ts';
import { dropLogin, ROLES, userOf } from './logins.ts';
import { PROGRAMS, placeLoaded, tablesIn } from './place.ts';
import { dropSides, ensureRow, ownRow, readRow, setRow } from './row.ts';

/** A transaction that has been idle or running for this long will probably outlast a wait for its tables. */
const LONG_SECONDS = 5;
/** How long to wait for the statement of a daemon that has died. */
const TURN_SECONDS = 60;

export const sidesOf = (name: string, id: string) =>
  ({ incoming: `${name}_incoming_${shortDigest(id)}`, replaced: `${name}_replaced_${shortDigest(id)}` }) as const;

/** Refuses while somebody else's transaction would block a change of the tables. Without `PROCESS`, Idunn sees none. */
export async function whyBusy(db: ReachedDatabase): Promise<Refusal | null> {
  const query = `SELECT ID AS id, USER AS user FROM information_schema.INNODB_TRX
    JOIN information_schema.PROCESSLIST ON ID = trx_mysql_thread_id WHERE DB = ? AND USER NOT IN (?) AND TIME >= ?`;
  const idunnUsers = [db.admin.user, ...ROLES.map((role) => userOf(db, role))];
  const [blocker] = await db.session
    .query<{ id: number; user: string }>(query, [db.name, idunnUsers, LONG_SECONDS])
    .catch(() => []);
  if (blocker === undefined) return null;
  const remedy = `Let it end, or run KILL ${blocker.id} as an administrator.`;
  return refusal('mysql-busy', `${blocker.user} has a transaction open in the ${describeDatabase(db)}.`, { remedy });
}

/** Drops what was loaded for restores that never committed. */
export async function dropIncoming(db: MysqlDatabase): Promise<Outcome<unknown>> {
  const row = await readRow(db);
  if (row === null || row.isPlacing) return ok(null);
  await dropSides(db, ['incoming']);
  return ok(await dropLogin(db, 'load'));
}

/** The steps of a restore before its service stops. They leave the state's database alone. */
export const loadingOf = (access: MysqlAccess, state: StateContract, id: string) => ({
  survivingSchema: () =>
    access.use(state, async (db) => {
      const row = await readRow(db);
      return ok(row?.claim && row.database === 'present' && !row.isPlacing ? row.stateSchema : null);
    }),
  checkSessions: () => access.use(state, (db) => whyBusy(db).then((why) => (why === null ? ok(null) : refused(why)))),
  load: (file: string | null, signal: AbortSignal) =>
    access.apart(state, async (db): Promise<Outcome<readonly string[]>> => {
      const row = await ensureRow(db);
      if (!row.ok) return row;
      await dropIncoming(db);
      try {
        const openStream = file === null ? null : await openMysqlDump(file);
        if (file !== null && openStream === null) throw new Error('it is no dump of MySQL or MariaDB');
        return ok(await loadBeside(db, sidesOf(db.name, id).incoming, openStream?.() ?? null, signal));
      } catch (error) {
        const remedy = remedyForError(error);
        const reason = `The dump could not be loaded: ${messageOf(error)}.`;
        return refused(refusal('restore-failed', reason, remedy === null ? {} : { remedy }));
      }
    }),
});

/**
 * The steps of a restore after its load. A restore commits by one change of Idunn's row, and the loaded tables are
 * moved into place afterwards. If that is interrupted, the next call of `isSwapped` finishes it.
 */
export function restoreOf(access: MysqlAccess, state: StateContract, id: string): ServerRestore {
  const { incoming, replaced } = sidesOf(state.stateId, id);
  const withRestoreLock = <T>(work: (db: MysqlDatabase) => Promise<Outcome<T>>): Promise<Outcome<T>> =>
    access.apart(state, async (db) => {
      const lock = 'SELECT GET_LOCK(?, ?) AS isHeld';
      const [lockResult] = await db.session.query<{ isHeld: number }>(lock, [`idunn ${db.name}`, TURN_SECONDS]);
      if (lockResult?.isHeld === 1) return work(db);
      return refused(refusal('mysql-busy', `An earlier restore still works on the ${describeDatabase(db)}.`));
    });

  async function finishPlacing(db: MysqlDatabase): Promise<Outcome<boolean>> {
    const row = await readRow(db);
    if (row?.restored === id && row.isPlacing) {
      await placeLoaded(db, incoming, replaced);
      await setRow(db, { is_placing: false });
    }
    return ok(row?.restored === id);
  }

  const commit = (stateSchema: string, isPlacing: boolean) =>
    withRestoreLock(async (db) => {
      const row = await ownRow(db);
      if (!row.ok) return row;
      if (row.value?.restored === id) return finishPlacing(db);
      if (isPlacing && !(await tablesIn(db.session, incoming)).includes(PROGRAMS))
        return refused(refusal('restore-failed', `The loaded database ${incoming} is gone.`));
      await setRow(db, { restored: id, is_placing: isPlacing, state_schema: stateSchema, had_tables: false });
      return finishPlacing(db);
    });
  return {
    async checkSessions() {
      const checked = await loadingOf(access, state, id).checkSessions();
      // The service has stopped by now, so refuse as `restore-unfinished`: the engine then waits and tries again.
      return checked.ok ? checked : refused({ ...checked.refusal, code: 'restore-unfinished' });
    },
    hasClone: async () => ok(false),
    swap: ({ stateSchema }) => commit(stateSchema, true),
    keep: ({ stateSchema }) => commit(stateSchema, false),
    isSwapped: () => withRestoreLock(finishPlacing),
    finish: (keepsOld) =>
      withRestoreLock(async ({ session }) => {
        await session.query(`DROP DATABASE IF EXISTS ${quote(incoming)}`);
        const isKept = keepsOld && (await tablesIn(session, replaced)).some((table) => table !== PROGRAMS);
        const dropped = isKept
          ? `TABLE IF EXISTS ${quote(replaced)}.${quote(PROGRAMS)}`
          : `DATABASE IF EXISTS ${quote(replaced)}`;
        await session.query(`DROP ${dropped}`);
        return ok(isKept ? [`${MARKS.keptDatabase}${replaced}`] : []);
      }),
    discard: () =>
      withRestoreLock(async (db) => {
        const row = await readRow(db);
        if (row?.restored === id && row.isPlacing) return ok(null);
        await db.session.query(`DROP DATABASE IF EXISTS ${quote(incoming)}`);
        return ok(await dropLogin(db, 'load'));
      }),
  };
}
