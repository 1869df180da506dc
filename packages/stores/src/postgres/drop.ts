import { type Outcome, ok } from '@idunn/kernel';
import { removeMarker } from '../server/marker.ts';
import type { StateDatabase } from './access.ts';
import { hasSqlState, identifier, literal, orRefusal } from './connection.ts';
import { lockOutAll } from './fence.ts';
import { inOwnSession, runInDatabase } from './provision.ts';
import { readRow, underRow } from './row.ts';
import { dropSide, sideDatabases, signalSessions } from './side-databases.ts';

/** The most roles that one call of `dropOldRoles` drops. */
const DROP_LIMIT = 32;
/** For so many epochs a dropped role stays listed. A call that is late by even one fails at its epoch. */
const REMEMBERED_EPOCHS = 100;

/**
 * Drops the roles that were locked out in an earlier epoch. The server would also drop a role that still has a session,
 * and nobody could then find that session by its name.
 */
export async function dropOldRoles(db: StateDatabase): Promise<void> {
  const text = `
    WITH held AS (SELECT epoch FROM idunn.lease WHERE state_id = $1), forgotten AS (
      DELETE FROM idunn.role WHERE state_id = $1 AND status = 'dropped' AND epoch < (TABLE held) - ${REMEMBERED_EPOCHS})
    SELECT name FROM idunn.role WHERE state_id = $1 AND status = 'ended' AND epoch < (TABLE held)
    ORDER BY epoch DESC LIMIT ${DROP_LIMIT}`;
  for (const { name } of await db.session.query<{ name: string }>(text, [db.state.stateId])) {
    // A role that cannot be dropped now is harmless, and the next call tries again.
    await orRefusal(() => dropRole(db, name).then(ok));
  }
}

async function dropRole(db: StateDatabase, name: string): Promise<void> {
  const role = identifier(name);
  const drop = `DROP ROLE IF EXISTS ${role}; UPDATE idunn.role SET status = 'dropped' WHERE name = ${literal(name)}`;
  try {
    await db.session.query(drop);
  } catch (error) {
    // The role has privileges, or owns what it created after SET ROLE NONE.
    if (!hasSqlState(error, '2BP01')) throw error;
    await runInDatabase(db, `REASSIGN OWNED BY ${role} TO ${identifier(db.name)}; DROP OWNED BY ${role}`);
    await db.session.query(drop);
  }
}

/** Drops all that the server has of a state. The row goes last, so a repeat finishes an interrupted call. */
export async function dropState(db: StateDatabase): Promise<Outcome<'dropped'>> {
  const row = await readRow(db);
  if (row !== null) {
    const locked = await lockOutAll(db);
    if (!locked.ok) return locked;
    await inOwnSession(db, async (session) => {
      for (const name of await sideDatabases(session, db.state)) await dropSide(session, name);
      await signalSessions(session, db.name);
      await session.query(`DROP DATABASE IF EXISTS ${identifier(db.name)}`);
    });
    await underRow(
      db,
      `FOR one IN SELECT name FROM idunn.role WHERE state_id = held.state_id LOOP
        EXECUTE format('DROP ROLE IF EXISTS %I', one);
      END LOOP;
      DROP ROLE IF EXISTS ${identifier(db.name)};
      DELETE FROM idunn.catalog WHERE state_id = held.state_id;
      DELETE FROM idunn.lease WHERE state_id = held.state_id;`,
    );
  }
  await removeMarker(db.state);
  return ok('dropped');
}
