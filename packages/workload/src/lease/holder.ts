import type { Machine } from '../edge/machine.ts';
import { messageOf, NotWriter } from '../errors.ts';
import { openForWriting } from '../sqlite/connection.ts';
import type { ConnectionStore, Permit, WriteGrant } from '../sqlite/guarded-store.ts';
import { EVERY_RULE, type Without } from '../sqlite/rules.ts';
import {
  isTermOver,
  isWithdrawn,
  type Lease,
  NO_LEASE,
  onGrant,
  onRelinquish,
  onRowRefused,
  onStillNamed,
  writingEpoch,
} from './lease.ts';

/** The delay before retrying a lease row that could not be read. */
const ROW_RETRY_MS = 100;

export interface GrantedLease {
  readonly stateId: string;
  readonly epoch: number;
}

export type Relinquishment = {
  readonly requestId: string;
  readonly epoch: number;
  /** How long to wait for the handover's result. `null` means no limit. */
  readonly termMs: number | null;
};

export interface LeaseEvents {
  /** A new grant was accepted, and every open store's lease row names it. */
  readonly granted: (grant: GrantedLease) => void;
  /** The permission to write has changed for any other reason. */
  readonly changed: () => void;
  /** The first commit under an epoch. */
  readonly firstWrite: (epoch: number, atMs: number) => void;
  readonly log: (line: string) => void;
}

/** Keeps the lease of one activation over all its open stores, and permits their writes. */
export class LeaseHolder implements Permit {
  readonly #activation: string;
  readonly #stateId: string | null;
  readonly #stores: readonly ConnectionStore[];
  readonly #machine: Machine;
  readonly #events: LeaseEvents;
  readonly #without: Without;
  #lease: Lease = NO_LEASE;
  #lastWriteAtMs: number | null = null;
  #firstWriteSaid = 0;
  #stopTimer = (): void => {};

  /** `stores` is the live list of what the program has opened. */
  constructor(
    identity: { readonly activation: string; readonly stateId: string | null },
    stores: readonly ConnectionStore[],
    machine: Machine,
    events: LeaseEvents,
    without: Without = EVERY_RULE,
  ) {
    this.#activation = identity.activation;
    this.#stateId = identity.stateId;
    this.#stores = stores;
    this.#machine = machine;
    this.#events = events;
    this.#without = without;
  }

  get epoch(): number | null {
    return writingEpoch(this.#lease);
  }

  get lastWriteAtMs(): number | null {
    return this.#lastWriteAtMs;
  }

  current(): WriteGrant {
    if (this.#lease.kind === 'writing') return this.#grantOf(this.#lease.epoch);
    const why = this.#lease.kind === 'none' ? 'No grant is held' : `Lease ${this.#lease.epoch} was relinquished`;
    throw new NotWriter(why);
  }

  committed(epoch: number): void {
    this.#lastWriteAtMs = this.#machine.monotonicMs();
    if (this.#firstWriteSaid === epoch) return;
    this.#firstWriteSaid = epoch;
    this.#events.firstWrite(epoch, this.#lastWriteAtMs);
  }

  refusedByRow(epoch: number): void {
    if (this.#without.has('row-refusal-is-final')) return;
    this.#events.log(`the lease row no longer names this activation under lease ${epoch}`);
    this.#become(onRowRefused(this.#lease, epoch));
  }

  /**
   * Handles a grant, and checks the lease row before it notifies the program. Returns `stale` if the grant is for
   * another state or an outdated epoch. `taken` does not yet mean that the row has confirmed the grant.
   */
  grant(grant: GrantedLease): 'taken' | 'stale' {
    if (grant.stateId !== this.#stateId) return 'stale';
    const answer = onGrant(this.#lease, grant.epoch);
    switch (answer.kind) {
      case 'stale':
        this.#events.log(`dropped lease ${grant.epoch}: ${answer.floor} was held or refused before`);
        return 'stale';
      case 'repeat':
        return 'taken';
      case 'resume':
        this.#resume();
        return 'taken';
      case 'take':
        this.#take(grant, answer.next);
        return 'taken';
    }
  }

  /**
   * Gives up the lease, so that new writes are refused before they change anything. Guarded writes are synchronous, so
   * none is in flight here. Returns whether the program had the request's epoch.
   */
  relinquish(request: Relinquishment): boolean {
    if (this.#lease.kind === 'none') this.#stopTimer(); // A grant that is still being looked at is off as well.
    const termEndsAtMs = request.termMs === null ? null : this.#machine.monotonicMs() + request.termMs;
    const next = onRelinquish(this.#lease, { epoch: request.epoch, by: request.requestId, termEndsAtMs });
    if (next === this.#lease) return false;
    this.#become(next);
    if (request.termMs === null) this.#stopTimer();
    else this.#later(request.termMs);
    return true;
  }

  /** The handover was cancelled. Returns whether this program may write now. */
  withdraw(relinquishId: string): boolean {
    if (isWithdrawn(this.#lease, relinquishId)) this.#resume();
    return this.epoch !== null;
  }

  stop(): void {
    this.#stopTimer();
  }

  #take(grant: GrantedLease, next: Lease): void {
    this.#stopTimer();
    let elsewhere: ConnectionStore | undefined;
    try {
      openForWriting(this.#stores.map(({ connection }) => connection));
      elsewhere = this.#stores.find((store) => !this.#agrees(store, grant.epoch));
    } catch (error) {
      this.#askAgain(error, () => this.grant(grant));
      return;
    }
    if (elsewhere !== undefined) {
      this.#events.log(`the lease row of ${elsewhere.id} does not name this activation under lease ${grant.epoch}`);
      this.#become(onRowRefused(this.#lease, grant.epoch));
      return;
    }
    this.#lease = next;
    this.#events.granted(grant);
  }

  /** A plain read is enough to accept a grant, because every write compares again in its own transaction. */
  #agrees(store: ConnectionStore, epoch: number): boolean {
    const row = store.connection.row();
    return row?.epoch === epoch && row.activation === this.#activation && row.stateId === this.#stateId;
  }

  /** Resumes writing only if every open store, read inside a write transaction, still names this activation (I1). */
  #resume(): void {
    if (this.#lease.kind !== 'relinquished') return;
    const grant = this.#grantOf(this.#lease.epoch);
    try {
      const named = this.#without.has('resume-re-reads-the-row') || this.#stores.every((store) => store.isNamed(grant));
      this.#become(named ? onStillNamed(this.#lease) : onRowRefused(this.#lease, grant.epoch));
    } catch (error) {
      this.#askAgain(error, () => this.#resume());
    }
  }

  /** An unreadable row is neither a yes nor a no (I10). Nothing changes, and the read is retried soon. */
  #askAgain(error: unknown, ask: () => void): void {
    this.#events.log(`the lease row cannot be read: ${messageOf(error)}`);
    this.#stopTimer();
    this.#stopTimer = this.#machine.after(ROW_RETRY_MS, ask);
  }

  #later(termMs: number): void {
    this.#stopTimer();
    this.#stopTimer = this.#machine.after(termMs, () => {
      if (isTermOver(this.#lease, this.#machine.monotonicMs())) this.#resume();
      else if (this.#lease.kind === 'relinquished' && this.#lease.termEndsAtMs !== null) {
        this.#later(Math.max(1, this.#lease.termEndsAtMs - this.#machine.monotonicMs())); // The timer came early.
      }
    });
  }

  #become(next: Lease): void {
    if (next === this.#lease) return;
    this.#lease = next;
    this.#events.changed();
  }

  #grantOf(epoch: number): WriteGrant {
    return { stateId: this.#stateId ?? '', epoch, activation: this.#activation };
  }
}
