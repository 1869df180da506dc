// What the operator can see and do. A real fleet and the simulator each implement it.
import type { Ledger, ListedBackup } from './ledger.ts';
import type { Bug, MigrationKind } from './sequence.ts';

/** The app's form fails while this variable begins with `bad`. */
export const VARIABLE = 'CURRENCY';

/** One commit of the app. */
export interface Code {
  readonly version: number;
  /** Each has the number of the version that brought it. */
  readonly migrations: readonly { readonly id: number; readonly kind: MigrationKind }[];
  readonly bug: Bug | null;
  /** Its migration fails on data with a migration that it does not know. */
  readonly refusesNewerData?: boolean;
}

export const FIRST_CODE: Code = { version: 1, migrations: [], bug: null };

export interface CommandResult {
  readonly succeeded: boolean;
  readonly output: string;
}

/** What the app itself answers. None of it comes from Idunn's records. */
export interface AppState {
  readonly version: number;
  /** The data has every column that the code uses. */
  readonly fits: boolean;
  /** The page and the form both succeed. */
  readonly works: boolean;
  readonly notes: readonly number[];
}

export interface ServiceStatus {
  /** A command or a restart is running. */
  readonly isBusy: boolean;
  /** The state of the latest deployment's watch. */
  readonly watch: string | undefined;
  /** The texts of the open incidents, with their remedies. */
  readonly incidents: string;
}

/** A server on which `FIRST_CODE` is live, and has visitors. */
export interface Server {
  /** The name begins with `app`. */
  readonly service: string;
  readonly ledger: Ledger;
  nowMs(): number;
  commit(code: Code): Promise<void>;
  /** Runs `idunn` with these words. */
  run(words: readonly string[]): Promise<CommandResult>;
  /** Newest first. */
  backups(): Promise<readonly ListedBackup[]>;
  status(): Promise<ServiceStatus>;
  /** `null` if the app does not answer. */
  askApp(): Promise<AppState | null>;
  /** Resolves once each visitor has opened the page and sent the form again. */
  nextVisits(): Promise<void>;
  withoutVisitors<T>(work: () => Promise<T>): Promise<T>;
}
