import type { StateContract } from '@idunn/config';
import type { Digest, Evidence, Outcome } from '@idunn/kernel';

/** The lease row in one store, which names who may write. `activation: null` means no holder. */
export interface LeaseRow {
  readonly stateId: string;
  readonly epoch: number;
  readonly activation: string | null;
  readonly release: Digest | null;
  readonly stateSchema: string;
  readonly nonce: string | null;
}

/** The rows of all lease-carrying stores, by store id. */
export type LeaseRows = Readonly<Record<string, LeaseRow>>;

/** Stored next to the state. Records which fleet owns it. */
export interface OwnerClaim {
  readonly schema: 'idunn.owner-claim/v1';
  readonly fleet: string;
  readonly target: string;
  readonly stateId: string;
  readonly highestEpoch: number;
}

export interface SwapRequest {
  /** The value that every row must still have. A store whose row differs is not written. */
  readonly from: { readonly epoch: number; readonly activation: string | null };
  readonly to: {
    readonly epoch: number;
    readonly activation: string | null;
    readonly release: Digest | null;
    readonly stateSchema: string;
  };
  /**
   * PostgreSQL only: the service roles stay open, and only the holder's lease role is locked out. Without this, every
   * role of the state is locked out, except the service role of `to.activation` (P1).
   */
  readonly overlap?: true;
  /** How long to keep trying the database, in milliseconds from the call. */
  readonly deadlineMs: number;
}

export type SwapAnswer =
  /** Committed in every store. */
  | { readonly kind: 'swapped' }
  /** A row had a different value. Nothing was written to that store. */
  | { readonly kind: 'differs'; readonly rows: LeaseRows }
  /** Another process held the database lock until the deadline, or a session of a locked role outlasted it. */
  | { readonly kind: 'busy'; readonly store: string }
  | { readonly kind: 'unknown'; readonly because: string };

/** The current content of a state root. */
export interface StateSight {
  /** The id in the root's marker, or `null` without a marker. It is random, and moves with the state as a whole. */
  readonly id: string | null;
  /** `fleet/target` of the owner claim; `null` if there is none. */
  readonly owner: string | null;
  /** The highest epoch in the owner claim. Every start raises it. */
  readonly epoch: number | null;
  readonly hasStores: boolean;
  /** A description of each store that had content and is now missing. */
  readonly lacks: readonly string[];
  /** One of the missing stores is a PostgreSQL database. */
  readonly lacksDatabase?: true;
  /** The PostgreSQL database exists, but is an earlier copy, from when `release` held its lease. */
  readonly earlierCopy?: { readonly release: string | null };
  /**
   * The directory identity of the root and of each file store, by path. Comparable only during one run of a program.
   */
  readonly places: Readonly<Record<string, string>>;
  /** The marker is missing, or describes the stores as they were earlier. */
  readonly isOutdated: boolean;
  /** The marker records that a program runs under this claim. A replaced database then counts as gone. */
  readonly isInUse: boolean;
}

/**
 * `update` records the stores that are present, and changes nothing while one is missing. `running` and `stopped` do
 * the same, and set `isInUse`. `accept` forgets the missing stores. `anew` also creates the root, and allows missing
 * lease rows to be recreated.
 */
export type Marking = 'update' | 'running' | 'stopped' | 'accept' | 'anew';

/** The write lease, stored with the data that it protects. */
export interface LeasePort {
  /**
   * Creates missing store files with WAL and an empty row (epoch 0, no holder). Checks links, mounts and the journal
   * mode.
   */
  prepare(state: StateContract): Promise<Outcome<LeaseRows>>;
  read(state: StateContract): Promise<Evidence<LeaseRows>>;
  /**
   * Writes the nonce beside the lease row of every store, for the program to read back. The row itself is untouched.
   */
  writeNonce(state: StateContract, nonce: string): Promise<Outcome<'written'>>;
  /**
   * With one store, a single commit is both fence and grant. With several, all are first revoked at the new epoch and
   * then all are granted. The last revocation is the fence. Does not sync. A repeat continues a move that reached only
   * some stores.
   */
  swap(state: StateContract, request: SwapRequest): Promise<SwapAnswer>;
  /**
   * PostgreSQL only: opens the service role of an activation that starts without the lease. `swap` opens the roles of a
   * new holder. Refused as `lease-row-unexpected` unless the row has `epoch`, and as `activation-spent` if the role was
   * ever locked (P2).
   */
  openRole?(state: StateContract, activation: string, epoch: number): Promise<Outcome<'open'>>;
  /**
   * PostgreSQL only: locks every role of the activation for good, also one that is not open yet, and confirms that
   * their sessions have ended (P2). Refused as `fence-not-proven` after `deadlineMs`. The row does not change.
   */
  lockOut?(state: StateContract, activation: string, deadlineMs: number): Promise<Outcome<'locked-out'>>;
  /** PostgreSQL only: the activations that can log in, or still have a session. */
  writers?(state: StateContract): Promise<Evidence<readonly string[]>>;
  /**
   * Adopts a state that came from another machine. Called only while no process of the target runs. Removes the owner
   * claim, regardless of its owner. Every row gets this state's id and no holder, under one epoch that is at least
   * `epoch` and every epoch found. A row in a store keeps its schema, and a lease file gets the contract's. Refused if
   * a store that carries a row is missing (F20). Without this method, no service with state can arrive. A row in
   * PostgreSQL also gets the stamp of `epoch`, and from then on refuses every machine that had it under a lower one.
   */
  adopt?(state: StateContract, epoch: number): Promise<Outcome<LeaseRows>>;
  /**
   * Returns absent if the root is missing. Called every few seconds, and writes nothing. Without this method, only the
   * claim is read.
   */
  look?(state: StateContract): Promise<Evidence<StateSight>>;
  /**
   * Writes the marker durably and returns its id. An existing marker keeps its id. `prepare` creates the first marker.
   */
  mark?(state: StateContract, marking: Marking): Promise<Outcome<string>>;
  /** Makes the rows durable on disk. */
  sync(state: StateContract): Promise<Outcome<'durable'>>;
  readClaim(state: StateContract): Promise<Evidence<OwnerClaim>>;
  /**
   * Replaces or creates the claim. `over` is the claim that was read before. If another owner's claim is there and is
   * not exactly `over`, it stays, and the write is refused as `foreign-claim` (I1).
   */
  writeClaim(state: StateContract, claim: OwnerClaim, over: OwnerClaim | null): Promise<Outcome<'written'>>;
}
