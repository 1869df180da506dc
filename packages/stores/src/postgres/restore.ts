import { grantIdOf, type LeaseRow } from '@idunn/authority';
import type { StateContract } from '@idunn/config';
import { messageOf, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { MARKS } from '@idunn/kernel/messages';
import { identifier, inSession, literal, orRefusal } from './connection.ts';
import { loadDatabase } from './load.ts';
import { databaseOf } from './names.ts';
import type { PostgresServers, Session } from './port.ts';
import {
  copySettings,
  dropSide,
  dropSides,
  foreignRolesIn,
  hasDatabase,
  lostBySwap,
  sideDatabaseOf,
  sideDatabases,
  signalSessions,
} from './side-databases.ts';

/** Dropping a database may wait for a checkpoint. */
const ANSWER_LIMIT_MS = 120_000;

type RestoredRow = Pick<LeaseRow, 'epoch' | 'stateSchema'>;

const rename = (from: string, to: string): string => `ALTER DATABASE ${identifier(from)} RENAME TO ${identifier(to)};`;

/** One restore of a state's database. The server holds all its progress, so each step can be repeated after a crash. */
export class DatabaseRestore {
  readonly #servers: PostgresServers;
  readonly #state: StateContract;
  readonly #id: string;
  readonly #incoming: string;
  readonly #replaced: string;
  /** The clone and the settings database exist only if the restore undoes a migration. */
  readonly #clone: string;
  readonly #settings: string;

  constructor(servers: PostgresServers, state: StateContract, id: string) {
    this.#servers = servers;
    this.#state = state;
    this.#id = id;
    this.#incoming = sideDatabaseOf(state, 'incoming', id);
    this.#replaced = sideDatabaseOf(state, 'replaced', id);
    this.#clone = sideDatabaseOf(state, 'undo', grantIdOf(id));
    this.#settings = sideDatabaseOf(state, 'settings', grantIdOf(id));
  }

  /** Refuses while a session would block the rename. On this refusal, the undo of a migration waits and tries again. */
  checkSessions(): Promise<Outcome<unknown>> {
    const liveName = databaseOf(this.#state);
    return onServer(this.#servers, this.#state, async (session) => {
      const roles = await foreignRolesIn(session, liveName);
      if (roles.length === 0) return ok(null);
      const reason = `The database ${liveName} has sessions that Idunn may not end, of: ${roles.join(', ')}.`;
      const remedy =
        'Close those connections, or run as a superuser: ' +
        `SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE datname = ${literal(liveName)};`;
      return refused(refusal('postgres-unavailable', reason, { remedy }));
    });
  }

  hasClone(): Promise<Outcome<boolean>> {
    return onServer(this.#servers, this.#state, (session) => hasDatabase(session, this.#clone).then(ok));
  }

  /** The schema of a database that the server still has from an earlier start, or else `null`. */
  async survivingSchema(): Promise<Outcome<string | null>> {
    const ensured = await this.#servers.ensureRow(this.#state);
    if (!ensured.ok) return ensured;
    return onServer(this.#servers, this.#state, async (session) => {
      const query = `SELECT state_schema FROM idunn.lease, pg_database
        WHERE state_id = $1 AND claim IS NOT NULL AND datname = $2`;
      const [row] = await session.query<{ state_schema: string }>(query, [
        this.#state.stateId,
        databaseOf(this.#state),
      ]);
      return ok(row?.state_schema ?? null);
    });
  }

  /** Loads a dump into a new database, and returns warnings. The state's own database is not touched. */
  async load(file: string | null, signal: AbortSignal): Promise<Outcome<readonly string[]>> {
    const state = this.#state;
    const row = await this.#servers.ensureRow(state);
    const cleared = row.ok ? await dropIncoming(this.#servers, state) : row;
    const survey = cleared.ok ? await this.#survey() : cleared;
    if (!survey.ok) return survey;
    const { hasClone, warnings } = survey.value;
    const loaded = hasClone ? ok([]) : await this.#loadDump(file, signal);
    return loaded.ok ? ok([...loaded.value, ...warnings]) : loaded;
  }

  #survey(): Promise<Outcome<{ readonly hasClone: boolean; readonly warnings: readonly string[] }>> {
    return onServer(this.#servers, this.#state, async (session) => {
      const lost = await lostBySwap(session, databaseOf(this.#state));
      const warnings = lost.length === 0 ? [] : [`The restored database lacks ${lost.join(', ')}.`];
      return ok({ hasClone: await hasDatabase(session, this.#clone), warnings });
    });
  }

  async #loadDump(file: string | null, signal: AbortSignal): Promise<Outcome<readonly string[]>> {
    const state = this.#state;
    const url = await this.#servers.adminUrl(state);
    if (!url.ok) return url;
    return loadDatabase(url.value, { state, name: this.#incoming, file, signal }).catch((error: unknown) => {
      // The lines after the first may quote rows.
      const [because] = messageOf(error).split('\n');
      return refused(refusal('restore-failed', `The dump could not be loaded: ${because}.`));
    });
  }

  /** Renames both databases and raises the epoch, in one transaction. Every role must be locked out. */
  swap(row: RestoredRow): Promise<Outcome<unknown>> {
    const state = this.#state;
    const liveName = databaseOf(state);
    return onServer(this.#servers, state, async (session) => {
      const isCloned = await hasDatabase(session, this.#clone);
      const placing = isCloned
        ? `${rename(this.#clone, liveName)} ALTER DATABASE ${identifier(liveName)} ALLOW_CONNECTIONS true;`
        : rename(this.#incoming, liveName);
      if (!(await hasDatabase(session, liveName))) return this.#commit(session, row, placing);

      const settingsSource = (await hasDatabase(session, this.#settings)) ? this.#settings : liveName;
      if (!isCloned) await copySettings(session, settingsSource, this.#incoming);
      await signalSessions(session, liveName);
      return this.#commit(session, row, rename(liveName, this.#replaced) + placing);
    });
  }

  /** Keeps the database as it is. A restore of only the files calls this instead of `swap`. */
  keep(row: RestoredRow): Promise<Outcome<unknown>> {
    return onServer(this.#servers, this.#state, (session) => this.#commit(session, row, ''));
  }

  async #commit(session: Session, { epoch, stateSchema }: RestoredRow, renames: string): Promise<Outcome<unknown>> {
    const body = `BEGIN
      UPDATE idunn.lease SET epoch = ${epoch}, activation = NULL, release = NULL, nonce = NULL,
        state_schema = ${literal(stateSchema)}, restored = ${literal(this.#id)}
        WHERE state_id = ${literal(this.#state.stateId)} AND epoch <= ${epoch};
      IF NOT FOUND THEN RAISE 'the lease has moved since the restore began'; END IF;
      ${renames}
    END`;
    // Send all statements in one message, so that a daemon that is cut off holds no lock.
    return ok(await session.query(`SET LOCAL synchronous_commit = on; DO ${literal(body)}`));
  }

  /** Whether `swap` has committed. Waits for one that a dead daemon left running. */
  async isSwapped(): Promise<Outcome<boolean>> {
    const ensured = await this.#servers.ensureRow(this.#state);
    if (!ensured.ok) return ensured;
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
      const isKept = (await sideDatabases(session, this.#state)).includes(this.#replaced);
      const leftBehind = (await lostBySwap(session, this.#replaced)).map((name) => `, with ${name}`).join('');
      const slots = await session.query('SELECT 1 FROM pg_replication_slots WHERE database = $1', [this.#replaced]);
      const walWarning = slots.length > 0 ? ' (the server keeps all WAL until you drop that slot)' : '';
      return ok(isKept ? [`${MARKS.keptDatabase}${this.#replaced}${leftBehind}${walWarning}`] : []);
    });
  }

  /** Drops what `load` made, unless it was swapped in. */
  discard(): Promise<Outcome<unknown>> {
    return onServer(this.#servers, this.#state, (session) => dropSide(session, this.#incoming).then(ok));
  }
}

/** Drops the databases that earlier restores loaded and never used. */
export const dropIncoming = (servers: PostgresServers, state: StateContract): Promise<Outcome<unknown>> =>
  onServer(servers, state, (session) => dropSides(session, state, ['incoming']).then(ok));

async function onServer<T>(
  servers: PostgresServers,
  state: StateContract,
  work: (session: Session) => Promise<Outcome<T>>,
): Promise<Outcome<T>> {
  const url = await servers.adminUrl(state);
  return url.ok ? orRefusal(() => inSession(url.value, work, { answerLimitMs: ANSWER_LIMIT_MS })) : url;
}
