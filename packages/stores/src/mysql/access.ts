import type { StateContract } from '@idunn/config';
import { type Clock, type Outcome, type SigningKey, type Timers, Turns } from '@idunn/kernel';
import type { SecretSources } from '@idunn/system';
import { AdminUrls } from '../server/admin-urls.ts';
import { derivedPassword } from '../server/passwords.ts';
import type { Session } from '../server/session.ts';
import { SharedSessions } from '../server/shared-sessions.ts';
import { openSession, orMysqlRefusal, withSession } from './connection.ts';
import { type MysqlAddress, parseAdminUrl, placeOf } from './url.ts';

const ANSWER_LIMIT_MS = 10_000;

export interface MysqlOptions {
  readonly fleet: string;
  readonly key: Pick<SigningKey, 'privateKey'>;
  readonly secrets: SecretSources;
  readonly clock: Pick<Clock, 'monotonicMs'>;
}

/** One state's database on one server, the live one or a temporary one. */
export interface MysqlDatabase extends Pick<MysqlOptions, 'fleet' | 'clock'> {
  readonly state: StateContract;
  /** The name of the database, and the id of its store. */
  readonly name: string;
  readonly storeId: string;
  readonly admin: MysqlAddress;
  /** The administrator's session. */
  readonly session: Session;
  readonly timers: Timers;
  passwordOf(use: string): string;
}

/** What a dump or a load needs of a database. It need not be a state's. */
export type ReachedDatabase = Pick<MysqlDatabase, 'name' | 'admin' | 'session'>;

type Work<T> = (db: MysqlDatabase) => Promise<Outcome<T>>;

export const describeDatabase = ({ name, admin }: ReachedDatabase): string => `database ${name} at ${placeOf(admin)}`;

/** Finds a state's server, and turns the server's failures into refusals. */
export class MysqlAccess {
  readonly #options: MysqlOptions;
  readonly #urls: AdminUrls<MysqlAddress>;
  readonly #sessions: SharedSessions;
  readonly #turns = new Turns();

  constructor(options: MysqlOptions) {
    this.#options = options;
    this.#urls = new AdminUrls(options.secrets, options.clock, { kind: 'mysql', parse: parseAdminUrl });
    this.#sessions = new SharedSessions(options.secrets.timers, (address) =>
      openSession(JSON.parse(address) as MysqlAddress, { answerLimitMs: ANSWER_LIMIT_MS }),
    );
  }

  /** Runs short statements. The session is shared, and connects on first use. */
  async use<T>(state: StateContract, work: Work<T>): Promise<Outcome<T>> {
    const { secret } = storeOf(state);
    const admin = await this.#urls.read(secret);
    const done = admin.ok ? await orMysqlRefusal(admin.value, () => work(this.#databaseOf(state, admin.value))) : admin;
    if (!done.ok) await this.#urls.failed(secret);
    return done;
  }

  /**
   * Runs `work` under a lock, so that no other such work runs meanwhile. Use it to change both the server and the state
   * root, or a login.
   */
  inTurn<T>(state: StateContract, work: Work<T>): Promise<Outcome<T>> {
    return this.#turns.take(state.root, () => this.use(state, work));
  }

  /** Runs work that may take long, in a session of its own. */
  apart<T>(state: StateContract, work: Work<T>): Promise<Outcome<T>> {
    return this.use(state, (db) => withSession(db.admin, (session) => work({ ...db, session })));
  }

  /** Runs the secret's command again, if it has one. */
  refresh(state: StateContract): Promise<unknown> {
    return this.#urls.refresh(storeOf(state).secret);
  }

  /** What a temporary server starts from if there is no live one. Its session must not be used. */
  withoutServer(state: StateContract): MysqlDatabase {
    return this.#databaseOf(state, { host: 'none.invalid', port: 3_306, user: '', password: '' });
  }

  release(state: StateContract): Promise<void> {
    return this.#sessions.release(state.root);
  }

  close(): Promise<void> {
    return this.#sessions.close();
  }

  #databaseOf(state: StateContract, admin: MysqlAddress): MysqlDatabase {
    const { fleet, key, clock, secrets } = this.#options;
    const name = state.stateId;
    const session = this.#sessions.of(JSON.stringify(admin), state.root);
    const passwordOf = (use: string): string => derivedPassword(key, 'mysql', `${name} ${use}`);
    return {
      fleet,
      clock,
      state,
      name,
      storeId: storeOf(state).id,
      admin,
      session,
      timers: secrets.timers,
      passwordOf,
    };
  }
}

function storeOf({ mysql, stateId }: StateContract) {
  if (mysql === undefined) throw new TypeError(`the state ${stateId} is not in MySQL`);
  return mysql;
}
