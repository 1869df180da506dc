import type { PostgresStore, StateContract } from '@idunn/config';
import {
  type Clock,
  type Outcome,
  ok,
  type Refusal,
  refusal,
  refused,
  type SigningKey,
  type Timers,
  Turns,
} from '@idunn/kernel';
import type { SecretSources } from '@idunn/system';
import { AdminUrls } from '../server/admin-urls.ts';
import { derivedPassword } from '../server/passwords.ts';
import { SharedSessions } from '../server/shared-sessions.ts';
import { hasSqlState, lacksTls, NO_PRIVILEGE, orRefusal } from './connection.ts';
import { databaseOf } from './names.ts';
import type { Session } from './port.ts';
import { openShared } from './shared-sessions.ts';
import { addressOf, type ConnectionSettings, formatUrl, parseUrl, sslModeOf, withUserSuffix } from './url.ts';

export interface ServerAccessOptions {
  readonly fleet: string;
  /** The host's key. The roles' passwords are derived from it, so none is stored. */
  readonly key: Pick<SigningKey, 'privateKey'>;
  readonly secrets: SecretSources;
  readonly clock: Pick<Clock, 'monotonicMs'>;
  /** Wraps Idunn's session. Tests use it to interrupt or weaken a step. */
  readonly intercept?: (session: Session) => Session;
}

/** One state's database, as Idunn manages it from its own. */
export interface StateDatabase extends Pick<ServerAccessOptions, 'fleet' | 'clock'> {
  readonly state: StateContract;
  readonly store: PostgresStore;
  /** The name of the database and of its owner. */
  readonly name: string;
  readonly admin: ConnectionSettings;
  /** Idunn's session, which connects on first use. */
  readonly session: Session;
  readonly timers: Timers;
  passwordOf(role: string): string;
}

type Work<T> = (db: StateDatabase) => Promise<Outcome<T>>;
type Explain = (db: StateDatabase) => Promise<Refusal | null>;

/** Finds a state's server, and turns the server's failures into refusals. */
export class ServerAccess {
  readonly #options: ServerAccessOptions;
  readonly #explain: Explain;
  readonly #urls: AdminUrls<ConnectionSettings>;
  readonly #sessions: SharedSessions;
  readonly #turns = new Turns();
  /** The settings with their user suffix, by the state's root. With them, making a URL needs no query. */
  readonly #withSuffix = new Map<string, ConnectionSettings>();
  /** Whether a server lacks TLS, by its address. A deployment asks the server again. */
  readonly #lacksTls = new Map<string, boolean>();

  /** `explain` names the cause of a missing privilege, if it knows one. */
  constructor(options: ServerAccessOptions, explain: Explain) {
    this.#explain = explain;
    this.#options = options;
    this.#urls = new AdminUrls(options.secrets, options.clock, { kind: 'postgres', parse });
    this.#sessions = new SharedSessions(options.secrets.timers, openShared);
  }

  async use<T>(state: StateContract, work: Work<T>): Promise<Outcome<T>> {
    const { secret } = storeOf(state);
    const admin = await this.#urls.read(secret);
    const done = admin.ok ? await orRefusal(() => this.#run(state, admin.value, work)) : admin;
    if (!done.ok && (!admin.ok || done.refusal.code.startsWith('postgres-'))) await this.#urls.failed(secret);
    return done;
  }

  /**
   * Runs `work` under a lock, so that no other such work runs meanwhile. Use it to change both the server and the state
   * root, which no transaction spans.
   */
  inTurn<T>(state: StateContract, work: Work<T>): Promise<Outcome<T>> {
    return this.#turns.take(state.root, () => this.use(state, work));
  }

  async refreshUrl(state: StateContract): Promise<void> {
    const admin = await this.#urls.refresh(storeOf(state).secret);
    if (admin.ok) this.#lacksTls.delete(addressOf(admin.value));
  }

  /**
   * Adds `sslmode=disable` if the URL names no mode and the server has no TLS. Drivers such as Go's lib/pq would
   * otherwise demand TLS.
   */
  async withSslMode(db: StateDatabase): Promise<StateDatabase> {
    const { admin } = db;
    if ('sslmode' in admin || sslModeOf(admin) !== 'prefer') return db;
    const lacks = this.#lacksTls.get(addressOf(admin)) ?? (await lacksTls(admin));
    if (lacks !== null) this.#lacksTls.set(addressOf(admin), lacks);
    return lacks ? { ...db, admin: { ...admin, sslmode: 'disable' } } : db;
  }

  release(state: StateContract): Promise<void> {
    return this.#sessions.release(state.root);
  }

  close(): Promise<void> {
    return this.#sessions.close();
  }

  async #run<T>(state: StateContract, settings: ConnectionSettings, work: Work<T>): Promise<Outcome<T>> {
    const found = this.#databaseOf(state, settings);
    const known = this.#withSuffix.get(state.root);
    const admin =
      known && formatUrl(known) === formatUrl(settings) ? known : await withUserSuffix(settings, found.session);
    if (admin !== settings) this.#withSuffix.set(state.root, admin);
    const db = { ...found, admin };
    try {
      return await work(db);
    } catch (error) {
      const why = hasSqlState(error, NO_PRIVILEGE) ? await this.#explain(db).catch(() => null) : null;
      if (why === null) throw error;
      return refused(why);
    }
  }

  #databaseOf(state: StateContract, admin: ConnectionSettings): StateDatabase {
    const { fleet, key, clock, secrets, intercept } = this.#options;
    const session = this.#sessions.of(formatUrl(admin), state.root);
    return {
      fleet,
      clock,
      state,
      admin,
      store: storeOf(state),
      name: databaseOf(state),
      session: intercept?.(session) ?? session,
      timers: secrets.timers,
      passwordOf: (role) => derivedPassword(key, 'postgres', role),
    };
  }
}

function parse(text: string, secret: string): Outcome<ConnectionSettings> {
  const settings = parseUrl(text);
  if (settings !== null) return ok(settings);
  const form = 'postgresql://USER:PASSWORD@HOST:PORT/DATABASE';
  return refused(refusal('postgres-unfit', `The secret ${secret} is not a URL of the form ${form}.`));
}

function storeOf({ postgres, stateId }: StateContract): PostgresStore {
  if (postgres === undefined) throw new Error(`the state ${stateId} is not in PostgreSQL`);
  return postgres;
}
