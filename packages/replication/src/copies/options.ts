import type { StateStore } from '@idunn/config';
import type { Clock, Digest, Outcome, Refusal, Timers } from '@idunn/kernel';
import type { BlobBucket, Copies } from '@idunn/region';
import type { StoreCopier, StorePlace } from './store-copier.ts';

/** A service's state, according to the plan of its installed package. */
export interface ServiceStores extends Pick<StorePlace, 'owner'> {
  /** `null` if the service has no state. */
  readonly root: string | null;
  readonly stores: readonly StateStore[];
  /** How often stores of files are copied, in milliseconds. */
  readonly filesEvery: number | 'continuous';
  /** The stores of files hold databases, so each copy must be of one instant. It also keeps the files' owners. */
  readonly isExact?: boolean;
}

export interface CopiesOptions {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly bucket: BlobBucket;
  /** A private, durable directory for pieces awaiting upload, followed copies and data that is set aside. */
  readonly directory: string;
  /** A private directory with a short path, for sockets. */
  readonly runDirectory: string;
  readonly copyEveryMs: number;
  /** How far back a restore can go. The default is 7 days. */
  readonly keepMs?: number;
  /** How often a home verifies its copies. The default is a day. */
  readonly proveEveryMs?: number;
  /** The size at which a database's write-ahead log is restarted. The default is 32 MB. */
  readonly logLimitBytes?: number;
  readonly storesOf: (service: string) => Promise<Outcome<ServiceStores>>;
  /** Why the root does not hold the state that the service had here; `null` if it does. */
  readonly whyStateGone?: (service: string) => Promise<Refusal | null>;
  /** Whether the service is being deployed. No log restart and no verification starts meanwhile. */
  readonly isBusy: (service: string) => Promise<boolean>;
  /** Whether the service has arrived but does not serve yet. Its first copy waits briefly for that. */
  readonly isArriving?: (service: string) => boolean;
  /** False while the claim is unread or pins a copy. No position of the service is merged or deleted then. */
  readonly mayThin?: (service: string) => boolean;
  readonly isPinned?: (service: string) => boolean;
  /** The copier of stores of files. */
  readonly files: StoreCopier;
  /** The copier of those that must be exact. */
  readonly blocks?: StoreCopier;
  /** Reports a problem that an operator must see, such as a copy that differed from its database. */
  readonly alarm: (service: string, problem: Refusal) => void;
  /** Reports a non-fatal problem, such as an index that only the program's SQLite can check. */
  readonly warn?: (text: string) => void;
}

export interface MomentRequest {
  /** The id of a store of kind `sqlite`. */
  readonly store: string;
  readonly atMs: number;
  /** Must not exist. */
  readonly file: string;
}

export interface RestoredMoment {
  readonly stamp: number;
  readonly position: number;
  /** When the last included change was stored. This is at or before the requested time. */
  readonly storedMs: number;
  /** The package whose program may have written last; `null` when the database had no mark yet. */
  readonly release: Digest | null;
  readonly bytes: number;
}

export interface CopiesDriver extends Copies {
  /** Writes a database to a file as it was in the bucket at a given time, checked and without Idunn's mark. */
  restoreAt(service: string, request: MomentRequest): Promise<Outcome<RestoredMoment>>;
  /** Called when the daemon stops. The WAL reader keeps running, so that the next daemon needs no full copy. */
  close(): Promise<void>;
  /** Called when the fleet goes down. Uploads as much as possible within `withinMs`, and ends every copier. */
  end(withinMs: number): Promise<void>;
}
