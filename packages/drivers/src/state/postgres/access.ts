import { createHmac } from 'node:crypto';
import { type Clock, type Outcome, type Refusal, refused, type SigningKey, type Timers, Turns } from '@idunn/kernel';
import type { PostgresStore, StateContract } from '@idunn/release';
import type { SecretSources } from '../../system/secrets/gather.ts';
import { AdminUrls } from './admin-urls.ts';
import { hasSqlState, lacksTls, NO_PRIVILEGE, orRefusal } from './connection.ts';
import { databaseOf } from './names.ts';
import type { Session } from './port.ts';
import { SharedSessions } from './shared-sessions.ts';
import { addressOf, type ConnectionSettings, formatUrl, sslModeOf, withUserSuffix } from './url.ts';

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
  /** Connects on first use. */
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
  readonly #urls: AdminUrls;
  readonly #sessions: SharedSessions;
  readonly #turns = new Turns();
  /** By the state's root, so that a URL needs no query. */
  readonly #withSuffix = new Map<string, ConnectionSettings>();
  /** By the server's address. A deployment asks again. */
  readonly #lacksTls = new Map<string, boolean>();

  /** `explain` names the cause of a missing privilege, if it knows one. */
  constructor(options: ServerAccessOptions, explain: Explain) {
    this.#explain = explain;
    this.#options = options;
    this.#urls = new AdminUrls(options.secrets, options.clock);
    this.#sessions = new SharedSessions(options.secrets.timers);
  }

  async use<T>(state: StateContract, work: Work<T>): Promise<Outcome<T>> {
    const { secret } = storeOf(state);
    const admin = await this.#urls.read(secret);
    const done = admin.ok ? await orRefusal(() => this.#run(state, admin.value, work)) : admin;
    if (!done.ok && (!admin.ok || done.refusal.code.startsWith('postgres-'))) await this.#urls.failed(secret);
    return done;
  }

  /** For work that changes both the server and the state root, which no transaction spans. */
  inTurn<T>(state: StateContract, work: Work<T>): Promise<Outcome<T>> {
    return this.#turns.take(state.root, () => this.use(state, work));
  }

  async refreshUrl(state: StateContract): Promise<void> {
    const admin = await this.#urls.refresh(storeOf(state).secret);
    if (admin.ok) this.#lacksTls.delete(addressOf(admin.value));
  }

  /** Says in a silent URL that the server has no TLS, which drivers such as Go's lib/pq would otherwise demand. */
  async withSslMode(db: StateDatabase): Promise<StateDatabase> {
    const { admin } = db;
    if ('sslmode' in admin || sslModeOf(admin) !== 'prefer') return db;
    const lacks = this.#lacksTls.get(addressOf(admin)) ?? (await lacksTls(admin));
    if (lacks !== null) this.#lacksTls.set(addressOf(admin), lacks);
    return lacks ? { ...db, admin: { ...admin, sslmode: 'disable' } } : db;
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
    const session = this.#sessions.of(formatUrl(admin));
    return {
      fleet,
      clock,
      state,
      admin,
      store: storeOf(state),
      name: databaseOf(state),
      session: intercept?.(session) ?? session,
      timers: secrets.timers,
      passwordOf(role) {
        const hostKey = key.privateKey.export({ format: 'der', type: 'pkcs8' });
        const derived = createHmac('sha256', hostKey).update('idunn.postgres-passwords/v1').digest();
        return createHmac('sha256', derived).update(role).digest('hex');
      },
    };
  }
}

function storeOf({ postgres, stateId }: StateContract): PostgresStore {
  if (postgres === undefined) throw new Error(`the state ${stateId} is not in PostgreSQL`);
  return postgres;
}
