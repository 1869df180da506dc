import type { RestoreRequest, VerifiedBackup } from '@idunn/authority';
import type { LaunchContract, StateContract } from '@idunn/config';
import type { Outcome, Refusal } from '@idunn/kernel';
import type { CopyContext } from '@idunn/kernel/helper';
import type { BackupFacts, BackupManifest } from '../backups/manifest.ts';
import type { PartsOrders } from '../backups/parts/changes.ts';

/** One location of a state's data: its root, or a database server. Callers use each store alike. */
export interface StorePort {
  /** False only if there is certainly nothing to back up. */
  exists(state: StateContract): boolean;
  /** The space that the data takes; `null` if it cannot be measured. Slow for many files. */
  bytes(state: StateContract, signal: AbortSignal): Promise<number | null>;
  /** Why a restore of a backup of this size, unpacked in `work`, would be refused today. It changes nothing. */
  check(state: StateContract, work: string, size: BackupSize): Promise<Refusal | null>;
  /** Copies the data while the program may write. Throws if a server fails. */
  snapshot(order: SnapshotOrder, context: CopyContext): Promise<Outcome<StoreSnapshot>>;
  /** Makes a backup's data ready beside the live data, which it leaves alone. Returns `backup` with what it found. */
  load(order: LoadOrder, backup: VerifiedBackup, context: CopyContext): Promise<Outcome<VerifiedBackup>>;
  /** Deletes the data and Idunn's own marks. A repeat finishes an interrupted call. */
  drop(state: StateContract): Promise<Outcome<unknown>>;
}

export type BackupSize = Pick<BackupManifest, 'entries' | 'contentBytes' | 'holeBytes' | 'linked'>;

export interface SnapshotOrder {
  readonly state: StateContract;
  readonly launch: LaunchContract;
  readonly about: Pick<BackupFacts, 'target' | 'kind'>;
  /** A private directory, which the caller deletes. */
  readonly work: string;
  /** Where the root's stores are copied to. All that lies there is packed. */
  readonly copy: string;
  /** The directory of the shared parts. If they hold some of the state, the backup is `inParts(file)` instead. */
  readonly shared?: string;
  /** Takes the place of `shared` if the copy has linked files, for which a single file might have no room. */
  readonly sharedIfLinked?: string;
  /** The operator's consents. */
  readonly accept?: readonly string[];
  /** The backup is deleted unread, so it needs no copy of the shared parts. */
  readonly isRehearsed?: boolean;
  /** Whether its programs may be running, possibly with a database server in a file store. */
  readonly isLive?: boolean;
  /** Finds a way to freeze those programs, or returns `null` if there is none. */
  readonly freezer?: () => Promise<WhileFrozen | null>;
}

/** Runs `work` while a service stands still, for at most `limitMs`. `isWhole` says that it did so to the end. */
export type WhileFrozen = <T>(limitMs: number, work: () => Promise<T>) => Promise<{ isWhole: boolean; result: T }>;

/** A finished copy with the layout of a state root. Reading it keeps no deployment waiting. */
export interface HeldCopy extends AsyncDisposable {
  /**
   * Runs `work` on the copy. If a deployment needs that directory, `work` is aborted. Once it has returned a refusal,
   * it is called again with the same files in another directory.
   */
  read<T>(
    signal: AbortSignal,
    work: (directory: string, signal: AbortSignal) => Promise<Outcome<T>>,
  ): Promise<Outcome<T>>;
}

export interface StoreSnapshot
  extends Partial<Pick<BackupFacts, 'rows' | 'flaws' | 'losses' | 'warnings' | 'unverified' | 'project'>> {
  /** It is packed exactly as it is, in place of the order's `copy`. */
  readonly exactCopy?: HeldCopy;
  /** Whether that copy has linked files, which a backup in parts holds unpacked. */
  readonly hasLinks?: boolean;
  /** A file in `work`, which belongs at the top of the copy under the same name. */
  readonly dump?: string;
  /** Set if the copy lacks what the shared parts hold. */
  readonly parts?: PartsOrders;
}

export interface LoadOrder extends RestoreRequest {
  /** The directory of the unpacked backup. */
  readonly unpacked: string;
  /** The backup's manifest. A bare dump has none. */
  readonly manifest: BackupManifest | undefined;
}

/** Who logs in to a state's database. Each has a role of its own. */
export type DatabaseLogin =
  /** The main process of an activation. */
  | { readonly kind: 'service'; readonly activation: string }
  /** The companions, jobs and `exec --with-lease` of the activation that holds the lease. */
  | { readonly kind: 'holder'; readonly activation: string }
  /** One run of a migration. */
  | { readonly kind: 'migration'; readonly grant: string }
  /** A role that cannot write, for a console. */
  | { readonly kind: 'reader' };

/** Gives programs their URLs. */
export interface DatabaseLogins {
  /**
   * The URL of a login, with its password. For a service or a migration it needs no server, and works only once the
   * role is open. For a holder, it is refused unless the lease row names that activation.
   */
  urlOf(state: StateContract, login: DatabaseLogin): Promise<Outcome<string>>;
}
