import type { StateContract } from '@idunn/config';
import type { Outcome } from '@idunn/kernel';
import type { Session } from '../server/session.ts';
import { type DatabaseLogins } from '../store/port.ts';

export type { Session };

/** What backups, rehearsals and migrations need of a state's server. */
export interface PostgresServers extends DatabaseLogins {
  /** Idunn's own URL. With `database`, it names that database instead of the one that has the lease table. */
  adminUrl(state: StateContract, database?: string): Promise<Outcome<string>>;
  /** Refuses a server that is unfit for the state. If the database exists, a trial role logs in by default. */
  check(state: StateContract, options?: { readonly triesLogin: boolean }): Promise<Outcome<'fit'>>;
  /** The size of the state's database; `null` if there is none. */
  bytes(state: StateContract): Promise<Outcome<number | null>>;
  /** Creates Idunn's tables, the owner and the row where they are missing, but no database. */
  ensureRow(state: StateContract): Promise<Outcome<'present'>>;
  /** Drops the database, its roles and its row. Refused for another fleet's. Without a row it drops nothing. */
  drop(state: StateContract): Promise<Outcome<'dropped'>>;
  /** Opens the role of a migration, if the row still has `epoch`. */
  openMigration(state: StateContract, grant: string, epoch: number): Promise<Outcome<'open'>>;
  /** Locks that role for good, and confirms that its sessions have ended. */
  lockOutMigration(state: StateContract, grant: string): Promise<Outcome<'locked-out'>>;
  /** Locks every role of the state, and confirms that their sessions have ended. Refused for another fleet's state. */
  lockOutAll(state: StateContract): Promise<Outcome<'locked-out'>>;
}
