import type { Clock, Digest, Outcome, Refusal, Timers } from '@idunn/kernel';
import type { BlobBucket, Copies } from '@idunn/region';
import type { StateStore } from '@idunn/release';
import type { StoreCopier } from './store-copier.ts';

/** The state of a service, by the plan of its installed package. */
export interface ServiceStores {
  /** `null`: it has no state. */
  readonly root: string | null;
  readonly stores: readonly StateStore[];
  /** How often stores of files are copied, in milliseconds. */
  readonly filesEvery: number | 'continuous';
}

export interface CopiesOptions {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly bucket: BlobBucket;
  /** Private and durable, for pieces that wait, followed copies and what is set aside. */
  readonly directory: string;
  /** Private and short, for sockets. */
  readonly runDirectory: string;
  readonly copyEveryMs: number;
  /** How far back a restore can go. The default is 7 days. */
  readonly keepMs?: number;
  /** How often a home proves its copies. The default is a day. */
  readonly proveEveryMs?: number;
  /** The size at which a database's log is begun anew. The default is 32 MB. */
  readonly logLimitBytes?: number;
  readonly storesOf: (service: string) => Promise<Outcome<ServiceStores>>;
  /** Why the root does not hold the state that the service had here; `null` if it does. */
  readonly whyStateGone?: (service: string) => Promise<Refusal | null>;
  /** Whether a deployment is at work on the service. No new log and no proof begins meanwhile. */
  readonly isBusy: (service: string) => Promise<boolean>;
  /** Whether the service has come here and does not serve yet. Its first copy waits a little for that. */
  readonly isArriving?: (service: string) => boolean;
  /** The copier of stores of files. */
  readonly files: StoreCopier;
  /** Told what a person must know, such as a copy that differed from its database. */
  readonly alarm: (service: string, problem: Refusal) => void;
  /** Told what stops nothing, such as an index that only the program's SQLite can check. */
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
  /** When the last change in it was stored: at or before the moment that was asked for. */
  readonly storedMs: number;
  /** The package whose program may have written last; `null` when the database had no mark yet. */
  readonly release: Digest | null;
  readonly bytes: number;
}

export interface CopiesDriver extends Copies {
  /** Writes a database into a file as the bucket had it at a moment, checked and without Idunn's mark. */
  restoreAt(service: string, request: MomentRequest): Promise<Outcome<RestoredMoment>>;
  /** The daemon ends. The guard process stays, so that the next daemon needs no full copy. */
  close(): Promise<void>;
  /** The fleet goes down: stores what it can within `withinMs`, and ends every copier. */
  end(withinMs: number): Promise<void>;
}
