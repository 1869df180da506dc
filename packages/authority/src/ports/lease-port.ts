import type { Digest, Evidence, Outcome } from '@idunn/kernel';
import type { StateContract } from '@idunn/release';

/** The row in one store: who may write. `activation: null` names nobody. */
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

/** Beside the state: which fleet owns it. */
export interface OwnerClaim {
  readonly schema: 'idunn.owner-claim/v1';
  readonly fleet: string;
  readonly target: string;
  readonly stateId: string;
  readonly highestEpoch: number;
}

export interface SwapRequest {
  /** Every row must still read so; otherwise nothing is written to that store. */
  readonly from: { readonly epoch: number; readonly activation: string | null };
  readonly to: {
    readonly epoch: number;
    readonly activation: string | null;
    readonly release: Digest | null;
    readonly stateSchema: string;
  };
  /** How long from the call the database is tried for, in milliseconds. */
  readonly deadlineMs: number;
}

export type SwapAnswer =
  /** Committed in every store. */
  | { readonly kind: 'swapped' }
  /** Another row was found; nothing was written where it was found. */
  | { readonly kind: 'differs'; readonly rows: LeaseRows }
  /** The database could not be had by the deadline: somebody holds it. */
  | { readonly kind: 'busy'; readonly store: string }
  | { readonly kind: 'unknown'; readonly because: string };

/** What lies in a state root now. */
export interface StateSight {
  /** Of the marker in the root. It is random, and goes wherever the whole state is moved. `null`: there is none. */
  readonly id: string | null;
  /** `fleet/target` of the owner claim; `null` if there is none. */
  readonly owner: string | null;
  /** The highest epoch of that claim. Every start raises it. */
  readonly epoch: number | null;
  readonly hasStores: boolean;
  /** A clause for each store that had content and is gone. */
  readonly lacks: readonly string[];
  /** By path, which directory the root and each store of files is. They compare only while one program runs. */
  readonly places: Readonly<Record<string, string>>;
  /** The marker is missing, or describes the stores as they were earlier. */
  readonly isOutdated: boolean;
  /** The marker says that a program runs under this claim. A database that is replaced then counts as gone. */
  readonly isInUse: boolean;
}

/**
 * `update` notes the stores that are there, and changes nothing while one is gone. `running` and `stopped` do the same,
 * and set `isInUse`. `accept` forgets the stores that are gone. `anew` also makes the root, and lets lease rows that
 * are gone be made again.
 */
export type Marking = 'update' | 'running' | 'stopped' | 'accept' | 'anew';

/** The write lease where the writes go. */
export interface LeasePort {
  /** Creates missing store files with WAL and an empty row (epoch 0, nobody); checks links, mounts and journal mode. */
  prepare(state: StateContract): Promise<Outcome<LeaseRows>>;
  read(state: StateContract): Promise<Evidence<LeaseRows>>;
  /** Writes the nonce beside the row of every store; the row itself is untouched. */
  writeNonce(state: StateContract, nonce: string): Promise<Outcome<'written'>>;
  /**
   * One store: one commit is fence and grant. Several: first all are revoked at the new epoch, the last revocation
   * being the fence, then all are granted. No sync of its own.
   * A repeat goes on with a move that was torn between stores.
   */
  swap(state: StateContract, request: SwapRequest): Promise<SwapAnswer>;
  /**
   * Makes a state that came from another machine this machine's own. Called only while no process of the target runs.
   * The owner claim goes, whoever wrote it. Every row gets this state's id and names nobody, under one epoch that is at
   * least `epoch` and any that was found. A row in a store keeps its schema; a lease file gets the contract's. Refused
   * if a store that carries a row is missing (F20). Without it, no service with state arrives.
   */
  adopt?(state: StateContract, epoch: number): Promise<Outcome<LeaseRows>>;
  /** Absent if the root is. It is asked every few seconds, and writes nothing. Without it, only the claim is read. */
  look?(state: StateContract): Promise<Evidence<StateSight>>;
  /** Writes the marker durably, and answers its id. A marker that is there keeps its id. `prepare` makes the first. */
  mark?(state: StateContract, marking: Marking): Promise<Outcome<string>>;
  /** Makes the rows durable on disk. */
  sync(state: StateContract): Promise<Outcome<'durable'>>;
  readClaim(state: StateContract): Promise<Evidence<OwnerClaim>>;
  /**
   * Replaces the claim, or makes it where none lies. `over`: the one that was read before. One of another owner that
   * lies there now and is not exactly that one stays, and this one is refused as `foreign-claim` (I1).
   */
  writeClaim(state: StateContract, claim: OwnerClaim, over: OwnerClaim | null): Promise<Outcome<'written'>>;
}
