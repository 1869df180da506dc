import { messageOf, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { StateContract } from '@idunn/release';
import { identifier, inSession, literal, orRefusal } from './connection.ts';
import { loadDatabase } from './load.ts';
import { databaseOf } from './names.ts';
import type { PostgresServers, Session } from './port.ts';
import {
  copySettings,
  dropSide,
  endSessions,
  foreignRolesIn,
  ownedDatabases,
  sideDatabaseOf,
} from './side-databases.ts';

/** One restore of a state's database. The server holds all its progress, so each step can be repeated after a crash. */
export class DatabaseRestore {
  readonly #servers: PostgresServers;
  readonly #state: StateContract;
  readonly #id: string;
  readonly #incoming: string;
  readonly #replaced: string;

  constructor(servers: PostgresServers, state: StateContract, id: string) {
    this.#servers = servers;
    this.#state = state;
    this.#id = id;
    this.#incoming = sideDatabaseOf(state, 'incoming', id);
    this.#replaced = sideDatabaseOf(state, 'replaced', id);
  }

  /** Refuses while a session would block the rename. */
  checkSessions(): Promise<Outcome<unknown>> {
    const own = databaseOf(this.#state);
    return onServer(this.#servers, this.#state, async (session) => {
      const roles = await foreignRolesIn(session, own);
      if (roles.length === 0) return ok(null);
      const reason = `The database ${own} has sessions that Idunn may not end, of: ${roles.join(', ')}.`;
      return refused(refusal('store-immovable', reason, { remedy: 'Close those connections, and restore again.' }));
    });
  }

  /** Loads a dump into a new database, and returns warnings. The state's own database is not touched. */
  async load(file: string | null, signal: AbortSignal): Promise<Outcome<readonly string[]>> {
    const state = this.#state;
    const row = await this.#servers.ensureRow(state);
    const cleared = row.ok ? await dropSides(this.#servers, state, 'incoming') : row;
    const url = cleared.ok ? await this.#servers.adminUrl(state) : cleared;
    if (!url.ok) return url;
    return loadDatabase(url.value, { state, name: this.#incoming, file, signal }).catch((error: unknown) => {
      // The lines after the first may quote rows.
      const [because] = messageOf(error).split('\n');
      return refused(refusal('restore-failed', `The dump could not be loaded: ${because}.`));
    });
  }

  /** Renames both databases and raises the epoch, in one transaction. Every role must be locked out. */
  swap({ epoch, stateSchema }: { readonly epoch: number; readonly stateSchema: string }): Promise<Outcome<unknown>> {
    const state = this.#state;
    const own = databaseOf(state);
    const rename = (from: string, to: string): string =>
      `ALTER DATABASE ${identifier(from)} RENAME TO ${identifier(to)};`;
    return onServer(this.#servers, state, async (session) => {
      const exists = (await ownedDatabases(session, state)).includes(own);
      if (exists) await copySettings(session, state, this.#incoming);
      if (exists) await endSessions(session, own);
      const body = `BEGIN
        UPDATE idunn.lease SET epoch = ${epoch}, activation = NULL, release = NULL, nonce = NULL, fencing = false,
          state_schema = ${literal(stateSchema)}, restored = ${literal(this.#id)}
          WHERE state_id = ${literal(state.stateId)} AND epoch <= ${epoch};
        IF NOT FOUND THEN RAISE 'the lease has moved since the restore began'; END IF;
        ${exists ? rename(own, this.#replaced) : ''} ${rename(this.#incoming, own)}
      END`;
      // One statement, so that a daemon that is cut off holds no lock.
      return ok(await session.query(`SET LOCAL synchronous_commit = on; DO ${literal(body)}`));
    });
  }

  /** Whether `swap` has committed. Waits for one that a dead daemon left running. */
  async isSwapped(): Promise<Outcome<boolean>> {
    const known = await this.#servers.ensureRow(this.#state);
    if (!known.ok) return known;
    return onServer(this.#servers, this.#state, async (session) => {
      const query = 'SELECT restored FROM idunn.lease WHERE state_id = $1 FOR SHARE';
      const [row] = await session.query<{ restored: string | null }>(query, [this.#state.stateId]);
      return ok(row?.restored === this.#id);
    });
  }

  /** Drops the replaced database unless it is to be kept. Returns where the old data still is. */
  finish(keepsOld: boolean): Promise<Outcome<readonly string[]>> {
    return onServer(this.#servers, this.#state, async (session) => {
      // The service need not wait for a drop that fails: the answer then names the database.
      if (!keepsOld) await dropSide(session, this.#replaced).catch(() => {});
      const isKept = (await ownedDatabases(session, this.#state)).includes(this.#replaced);
      return ok(isKept ? [`the database ${this.#replaced}`] : []);
    });
  }

  /** Drops what `load` made, unless it was swapped in. */
  discard(): Promise<Outcome<unknown>> {
    return onServer(this.#servers, this.#state, (session) => dropSide(session, this.#incoming).then(ok));
  }
}

/** Drops the databases that earlier restores left. */
export function dropSides(
  servers: PostgresServers,
  state: StateContract,
  ...sides: readonly ('incoming' | 'replaced')[]
): Promise<Outcome<unknown>> {
  return onServer(servers, state, async (session) => {
    for (const side of sides) {
      for (const name of await ownedDatabases(session, state, side)) await dropSide(session, name);
    }
    return ok(null);
  });
}

async function onServer<T>(
  servers: PostgresServers,
  state: StateContract,
  work: (session: Session) => Promise<Outcome<T>>,
): Promise<Outcome<T>> {
  const url = await servers.adminUrl(state);
  return url.ok ? orRefusal(() => inSession(url.value, work)) : url;
}
