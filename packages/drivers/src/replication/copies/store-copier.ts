import type { Evidence, Outcome } from '@idunn/kernel';
import type { Following, FollowPace } from '@idunn/region';

/** One store of a service on this machine. */
export interface StorePlace {
  readonly service: string;
  readonly id: string;
  /** The state root, and the store's path relative to it. Under a root daemon the program can change all beneath. */
  readonly root: string;
  readonly path: string;
  /** Stores inside this one, relative to it. They travel by themselves, with `-wal`, `-shm` and `-journal`. */
  readonly inner: readonly string[];
  /** A private directory for this store, on the file system of `root`. It exists, and outlives the daemon. */
  readonly work: string;
  /** How often files are stored, in milliseconds. */
  readonly filesEvery: number | 'continuous';
  /** Throws while the root does not hold the service's state, so that nothing else becomes its newest copy. */
  readonly requireState?: () => Promise<void>;
}

/** One restorable state of one store in the bucket. */
export interface StorePosition {
  readonly stamp: number;
  readonly position: number;
}

export interface StoreSending {
  readonly stamp: number;
  /** The newest restorable position under `stamp`; `null` while there is none. */
  readonly position: number | null;
  /** `position` holds everything that was written before then. */
  readonly untilMs: number | null;
  /** Of a store that is copied at intervals: it is not late before then. */
  readonly dueMs?: number;
  readonly percent: number | null;
  readonly problem: string | null;
}

export interface Fetched {
  /** A file or directory beneath `work`, complete and synced. The caller renames it into the store's place. */
  readonly path: string;
  readonly bytes: number;
}

/**
 * Copies the stores of one kind, beneath `KEYS.data(service, stamp)`. Every call is safe to repeat, also after the
 * death of the daemon. Calls for one service come one after the other, but for `newest` and `differs`.
 */
export interface StoreCopier {
  /** Answers once the copying has begun. `source`: what the store was made from. */
  send(store: StorePlace, stamp: number, source: StorePosition | null): Promise<Outcome<'sending'>>;
  sending(store: StorePlace): StoreSending | null;
  /** A release is near: a store that is copied at intervals stores its changes now. */
  hasten?(store: StorePlace): void;
  /** No program writes. Stores everything under `stamp`, ends the copying, and answers the position. */
  finish(store: StorePlace, stamp: number, withinMs: number): Promise<Outcome<number>>;
  /** Ends copying and following without a flush, and drops a followed copy. No write to the bucket begins later. */
  halt(store: StorePlace): Promise<Outcome<'halted'>>;
  newest(store: StorePlace, stamp: number): Promise<Evidence<{ readonly position: number; readonly untilMs: number }>>;
  /** Whether the local store holds all of what it sent itself up to `at`. */
  reaches(store: StorePlace, at: StorePosition): Promise<Evidence<boolean>>;
  follow(store: StorePlace, stamp: number, pace: FollowPace): Promise<Outcome<'following'>>;
  following(store: StorePlace): Following | null;
  /** Ends a follower, and makes exactly `at`, from the followed copy where that helps. */
  fetch(store: StorePlace, at: StorePosition): Promise<Outcome<Fetched>>;
  /** How the data at `path`, which nobody writes, differs from `at`; `absent` when it does not. */
  differs(store: StorePlace, at: StorePosition, path: string): Promise<Evidence<string>>;
  /** Told when `sending` or `following` would answer something that matters. */
  subscribe(listener: (service: string) => void): void;
  /** The daemon ends. */
  close(): Promise<void>;
}
