import { dirname, join } from 'node:path';
import type {
  LeasePort,
  LeaseRow,
  LeaseRows,
  Marking,
  OwnerClaim,
  StateSight,
  SwapAnswer,
  SwapRequest,
} from '@idunn/authority';
import type { StateContract, StateStore } from '@idunn/config';
import {
  absent,
  type Clock,
  type Evidence,
  type Outcome,
  ok,
  type Refusal,
  refusal,
  refused,
  seen,
  type Timers,
  unknown,
} from '@idunn/kernel';
import { isThere } from '@idunn/kernel/state-files';
import { formerCarriers, leaseCarriers } from '@idunn/system/user/lease-carriers';
import {
  claimedAbove,
  dropOwnerClaim,
  readClaimFile,
  readOwnerClaim,
  syncDirectory,
  writeOwnerClaim,
} from './claim-file.ts';
import { type ExchangeRequest, exchange, type FinishRequest, finishExchange } from './exchange.ts';
import { inspectState } from './inspect-state.ts';
import { placeOf, type SwapPosition } from './place.ts';
import { markState, StateLooks } from './state-marks.ts';
import type { LeaseConnection, NextRow } from './store-connection.ts';
import { createStoreFile, inspectRoot, type Owner } from './store-file.ts';
import { Busy, StoreLocks } from './store-locks.ts';
import { WarmConnections } from './warm-connections.ts';
import { writersOf } from './write-lock.ts';

/** How long `prepare`, `read` and `writeNonce` retry a busy database. */
const PATIENCE_MS = 2_000;

/** One step of a swap: rows at `start` become `next`. Rows at a position in `pass` are already further on. */
interface Step {
  readonly start: SwapPosition;
  readonly pass: readonly SwapPosition[];
  readonly next: NextRow;
}

/**
 * The lease port. It blocks in SQLite and fsync, so `createSqliteLease` runs it off the main loop. Every write is one
 * `BEGIN IMMEDIATE` without a busy timeout, retried until its deadline.
 */
export class LeaseStores implements LeasePort {
  readonly #clock: Pick<Clock, 'monotonicMs'>;
  readonly #locks: StoreLocks;
  readonly #warm = new WarmConnections();
  readonly #looks = new StateLooks();
  /** State roots that were released, and not prepared or swapped since. */
  readonly #released = new Set<string>();

  constructor(clock: Pick<Clock, 'monotonicMs'>, timers: Timers) {
    this.#clock = clock;
    this.#locks = new StoreLocks(clock, timers, this.#warm);
  }

  async prepare(state: StateContract): Promise<Outcome<LeaseRows>> {
    this.#released.delete(state.root);
    const owner = inspectRoot(state.root);
    if (!owner.ok) return owner;
    const above = claimedAbove(state.root);
    if (above !== null) return overlapping(state, above);
    const there = inspectState(state);
    if (!there.ok) return there;
    return this.#attempt(state, async () => {
      const rows: Record<string, LeaseRow> = {};
      // Existing stores first, so that a new store copies its row from them.
      for (const store of leaseCarriers(state).toSorted(
        (a, b) => Number(there.value.has(b.id)) - Number(there.value.has(a.id)),
      )) {
        const row = await this.#prepareStore(state, store, there.value, owner.value, Object.values(rows));
        if (!row.ok) return row;
        rows[store.id] = row.value;
      }
      // Ignore a failure: on a full disk the program still starts, and a later check writes the marker.
      markState(state, 'update');
      return ok(await this.#takeOver(state, rows));
    });
  }

  async read(state: StateContract): Promise<Evidence<LeaseRows>> {
    try {
      const there = inspectState(state);
      if (!there.ok) return unknown(there.refusal.reason);
      if (there.value.size === 0 && leaseCarriers(state).length > 0) return absent;
      return await this.#rows(state);
    } catch (error) {
      return unknown(String(error));
    } finally {
      if (this.#released.has(state.root)) this.#warm.closeIn(state.root);
    }
  }

  async writeNonce(state: StateContract, nonce: string): Promise<Outcome<'written'>> {
    return this.#attempt(state, async () => {
      const deadlineMs = this.#clock.monotonicMs() + PATIENCE_MS;
      for (const store of leaseCarriers(state)) {
        await this.#locks.write([store], state, deadlineMs, ([connection]) => connection?.writeNonce(nonce));
      }
      return ok('written');
    });
  }

  async swap(state: StateContract, request: SwapRequest): Promise<SwapAnswer> {
    if (request.to.epoch <= request.from.epoch) throw new RangeError('an epoch only rises');
    this.#released.delete(state.root);
    const deadlineMs = this.#clock.monotonicMs() + request.deadlineMs;
    const stores = leaseCarriers(state);
    try {
      const moved =
        stores.length <= 1
          ? await this.#move(stores, state, request, deadlineMs, { start: 'from', pass: ['to'], next: request.to })
          : await this.#moveSeveral(stores, state, request, deadlineMs);
      if (moved) return { kind: 'swapped' };
      const rows = await this.#rows(state);
      return rows.kind === 'seen' ? { kind: 'differs', rows: rows.value } : { kind: 'unknown', because: whyNot(rows) };
    } catch (error) {
      return error instanceof Busy ? { kind: 'busy', store: error.store } : { kind: 'unknown', because: String(error) };
    }
  }

  async adopt(state: StateContract, least: number): Promise<Outcome<LeaseRows>> {
    this.#released.delete(state.root);
    const owner = inspectRoot(state.root);
    if (!owner.ok) return owner;
    return this.#attempt(state, async () => {
      const stores = leaseCarriers(state);
      const lost = stores.find((store) => state.lease === 'rows' && !isThere(pathOf(state, store)));
      if (lost !== undefined) return missing(state, lost);
      const claim = readClaimFile(state.root);
      dropOwnerClaim(state.root);
      const there = inspectState(state);
      if (!there.ok) return there;
      const deadlineMs = this.#clock.monotonicMs() + PATIENCE_MS;
      for (const store of stores) {
        if (!there.value.has(store.id)) createStoreFile(state.root, store.path, owner.value);
        // A restored copy may have lost its journal mode.
        await this.#locks.retry(store, deadlineMs, () => this.#open(state, store).enterWal());
      }
      const claimed = claim.kind === 'seen' ? claim.value.highestEpoch : 0;
      const rows = await this.#locks.write(stores, state, deadlineMs, (all) =>
        adoptRows(state, all, Math.max(least, claimed)),
      );
      return ok(Object.fromEntries(rows.map((row, index) => [stores[index]?.id, row])));
    });
  }

  async look(state: StateContract): Promise<Evidence<StateSight>> {
    return this.#looks.look(state);
  }

  async mark(state: StateContract, marking: Marking): Promise<Outcome<string>> {
    return markState(state, marking);
  }

  async sync(state: StateContract): Promise<Outcome<'durable'>> {
    try {
      for (const store of leaseCarriers(state)) {
        this.#open(state, store).sync();
        syncDirectory(dirname(pathOf(state, store)));
      }
      return ok('durable');
    } catch (error) {
      return refused(refusal('lease-not-durable', `The lease row of ${state.stateId}: ${String(error)}.`));
    }
  }

  async readClaim(state: StateContract): Promise<Evidence<OwnerClaim>> {
    return readOwnerClaim(state.root);
  }

  async writeClaim(state: StateContract, claim: OwnerClaim, over: OwnerClaim | null): Promise<Outcome<'written'>> {
    return writeOwnerClaim(state, claim, over);
  }

  async exchange(state: StateContract, request: ExchangeRequest): Promise<Outcome<boolean>> {
    this.#warm.closeIn(state.root);
    return exchange(state, request);
  }

  async finishExchange(state: StateContract, request: FinishRequest): Promise<Outcome<boolean>> {
    this.#warm.closeIn(state.root);
    return finishExchange(state, request);
  }

  async release({ root }: StateContract): Promise<void> {
    this.#released.add(root);
    this.#warm.closeIn(root);
  }

  close(): void {
    this.#warm.close();
  }

  /** First revokes all rows while holding all locks; the last commit is the fence. Only then grants each row (I1). */
  async #moveSeveral(
    stores: readonly StateStore[],
    state: StateContract,
    request: SwapRequest,
    deadlineMs: number,
  ): Promise<boolean> {
    const revoked = { ...request.to, activation: null, release: null };
    const revoke: Step = { start: 'from', pass: ['revoked', 'to'], next: revoked };
    if (!(await this.#move(stores, state, request, deadlineMs, revoke))) return false;
    for (const store of stores) {
      const grant: Step = { start: 'revoked', pass: ['to'], next: request.to };
      if (!(await this.#move([store], state, request, deadlineMs, grant))) return false;
    }
    return true;
  }

  /**
   * Applies one step to the rows of these stores under their locks. Returns false and writes nothing if a row is at an
   * unexpected position.
   */
  #move(
    stores: readonly StateStore[],
    state: StateContract,
    request: SwapRequest,
    deadlineMs: number,
    { start, pass, next }: Step,
  ): Promise<boolean> {
    return this.#locks.write(stores, state, deadlineMs, (connections) => {
      const placed = connections.map((connection) => {
        const row = connection.row();
        return { connection, place: row === null ? ('elsewhere' as const) : placeOf(row, state.stateId, request) };
      });
      if (!placed.every(({ place }) => place === start || pass.includes(place))) return false;
      for (const { connection, place } of placed) {
        if (place === start) connection.update(next);
      }
      return true;
    });
  }

  async #rows(state: StateContract): Promise<Evidence<LeaseRows>> {
    const deadlineMs = this.#clock.monotonicMs() + PATIENCE_MS;
    const rows: Record<string, LeaseRow> = {};
    for (const store of leaseCarriers(state)) {
      const row = await this.#locks.retry(store, deadlineMs, () => this.#open(state, store).row());
      if (row === null) return unknown(`the store ${store.id} has no lease row`);
      rows[store.id] = row;
    }
    return seen(rows);
  }

  async #prepareStore(
    state: StateContract,
    store: StateStore,
    there: ReadonlySet<string>,
    owner: Owner,
    others: readonly LeaseRow[],
  ): Promise<Outcome<LeaseRow>> {
    if (!there.has(store.id)) createStoreFile(state.root, store.path, owner);
    const deadlineMs = this.#clock.monotonicMs() + PATIENCE_MS;
    const path = pathOf(state, store);
    const mode = await this.#locks.retry(store, deadlineMs, () => {
      const connection = this.#open(state, store);
      if (connection.empty) connection.enterWal();
      return connection.journalMode();
    });
    if (mode !== 'wal') return refused(refusal('store-not-wal', `The store ${path} is in journal mode ${mode}.`));
    const row = await this.#locks.retry(store, deadlineMs, () => this.#open(state, store).row());
    if (row !== null) return row.stateId === state.stateId ? ok(row) : foreign(path, row, state);
    const claim = readClaimFile(state.root);
    if (claim.kind === 'unknown' || (claim.kind === 'seen' && claim.value.stores.includes(store.id))) {
      return refused(refusal('lease-row-missing', `The store ${path} has no lease row, and it had one.`));
    }
    const [first] = others;
    const next: NextRow = first ?? { epoch: 0, activation: null, release: null, stateSchema: state.schema };
    await this.#locks.write([store], state, deadlineMs, ([connection]) => {
      if (connection?.row() === null) connection.createRow(state.stateId, next);
    });
    return ok({ stateId: state.stateId, nonce: null, ...pick(next) });
  }

  /**
   * Copies the row after a program switched between lease rows and a lease file. The holder and epoch carry over (I1).
   */
  async #takeOver(state: StateContract, rows: LeaseRows): Promise<LeaseRows> {
    const left = await this.#rowLeft(state);
    if (left === null || !Object.values(rows).every((row) => row.epoch < left.epoch)) return rows;
    const carriers = leaseCarriers(state);
    await this.#locks.write(carriers, state, this.#clock.monotonicMs() + PATIENCE_MS, (connections) => {
      for (const connection of connections) connection.update(left);
    });
    return Object.fromEntries(Object.entries(rows).map(([id, row]) => [id, { ...row, ...pick(left) }]));
  }

  /** The newest row in the databases that carried the lease before, according to the claim. */
  async #rowLeft(state: StateContract): Promise<LeaseRow | null> {
    const claim = readClaimFile(state.root);
    const former = claim.kind === 'seen' ? formerCarriers(state, claim.value.stores) : [];
    const deadlineMs = this.#clock.monotonicMs() + PATIENCE_MS;
    let newest: LeaseRow | null = null;
    for (const store of former) {
      const row = await this.#locks.retry(store, deadlineMs, () => this.#open(state, store).row());
      if (row === null) throw new Error(`the lease row of ${store.id} is missing`);
      if (newest === null || row.epoch > newest.epoch) newest = row;
    }
    return newest;
  }

  #open(state: StateContract, store: StateStore): LeaseConnection {
    return this.#warm.open(state.root, store.path);
  }

  async #attempt<T>(state: StateContract, act: () => Promise<Outcome<T>>): Promise<Outcome<T>> {
    try {
      return await act();
    } catch (error) {
      return error instanceof Busy
        ? refused(heldBy(state, error.store))
        : refused(refusal('store-unusable', `A store of ${state.stateId} cannot be used: ${String(error)}.`));
    }
  }
}

/**
 * Gives all stores one epoch of at least `least`, and no holder. They were copied separately, so their rows may differ.
 */
function adoptRows(state: StateContract, connections: readonly LeaseConnection[], least: number): readonly LeaseRow[] {
  const found = connections.map((connection) => connection.row());
  const epoch = Math.max(
    least,
    ...found.map((row) => (row === null ? 0 : row.epoch + Number(row.activation !== null))),
  );
  return connections.map((connection, index) => {
    const stateSchema = (state.lease === 'rows' ? found[index]?.stateSchema : undefined) ?? state.schema;
    const next = { epoch, activation: null, release: null, stateSchema };
    connection.createRow(state.stateId, next);
    return { stateId: state.stateId, nonce: null, ...next };
  });
}

const missing = (state: StateContract, store: StateStore): Outcome<never> =>
  refused(refusal('store-missing', `The store ${store.id} of ${state.stateId} has not arrived.`));

function heldBy(state: StateContract, id: string): Refusal {
  const store = leaseCarriers(state).find((one) => one.id === id);
  const pids = store === undefined ? [] : writersOf(pathOf(state, store));
  const who = pids.length === 0 ? 'a program' : `process ${pids.join(', ')}`;
  const why = `The store ${id} of ${state.stateId} is held by ${who}.`;
  return refusal('store-busy', why, { detail: { heldBy: [...pids] } });
}

/**
 * The refusal for a root inside another. Planning compares the bindings of one fleet. The claims on disk reveal
 * overlaps with other fleets (F20).
 */
const overlapping = (state: StateContract, above: string): Outcome<never> =>
  refused(refusal('state-roots-overlap', `The data directory ${state.root} lies inside ${above}, which is claimed.`));

const pathOf = (state: StateContract, store: StateStore): string => join(state.root, store.path);

const pick = ({ epoch, activation, release, stateSchema }: NextRow): NextRow => ({
  epoch,
  activation,
  release,
  stateSchema,
});

const foreign = (path: string, row: LeaseRow, state: StateContract): Outcome<never> =>
  refused(refusal('lease-row-foreign', `The store ${path} belongs to state ${row.stateId}, not to ${state.stateId}.`));

const whyNot = (evidence: Evidence<unknown>): string =>
  evidence.kind === 'unknown' ? evidence.because : 'no store is there';
