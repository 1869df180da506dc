import { moment, type Outcome, ok, refusal, refused, risingId, StoreFault } from '@idunn/kernel';
import { type decideBatch, type EntryEvidence, endedWell, isWatched, withEnd } from '../../decisions/batches/batch.ts';
import { isLate, SCHEDULE } from '../../decisions/batches/schedule.ts';
import { type BatchEntry, type BatchRecord, batchIdOf, isBatchId, isClosed, operationOf } from '../../records/batch.ts';
import { askedEntry, type Requester, requesterIn } from '../../records/requester.ts';
import type { Command, EngineApi, Withdrawal } from '../api.ts';
import type { EngineCore } from '../core.ts';
import { withdraw } from '../intake/withdraw.ts';
import { put, type Versioned } from '../journal.ts';
import { repeatedBatch, takeInBatch } from './batch-intake.ts';
import type { BatchAsking, BatchesApi, BatchOrder } from './batches-api.ts';

/** Delay after a store fault, or after a refusal that asks for a retry. */
const PAUSE_MS = 1_000;
const ASK_AGAIN: ReadonlySet<string> = new Set(['intake-uncertain', 'fleet-ending']);

type StoredBatch = Versioned<BatchRecord>;

/** Runs `decideBatch` for every batch that is not closed, serially per batch. Only the records survive a crash. */
export class BatchRunner implements BatchesApi {
  readonly #core: EngineCore;
  readonly #decide: typeof decideBatch;
  #submit: EngineApi['submit'];
  /** The records as last read. Used only to choose which batches to wake. */
  readonly #live = new Map<string, BatchRecord>();
  readonly #turns = new Map<string, Promise<unknown>>();
  readonly #awake = new Set<string>();
  readonly #timers = new Map<string, () => void>();
  readonly #listeners = new Set<(id: string) => void>();
  #reported = new Set<string>();

  constructor(core: EngineCore, submit: EngineApi['submit'], decide: typeof decideBatch) {
    this.#core = core;
    this.#decide = decide;
    this.#submit = submit;
  }

  /**
   * Call this before resuming any transaction. If a batch's time ran out while the daemon was down, its transactions
   * must be cancelled before they reach their handover.
   */
  async load(): Promise<void> {
    const { journal, ports, reader } = this.#core;
    for (const { value: batch } of await journal.all('batch')) {
      if (!isClosed(batch)) this.#live.set(batch.id, batch);
      if (batch.endedAt !== undefined || !(batch.cancelled !== undefined || isLate(batch, moment(ports.clock))))
        continue;
      for (const transaction of (await this.read(batch.id))?.running.values() ?? []) {
        await withdraw(reader, this.#withdrawal(batch, transaction));
      }
    }
    this.#report();
  }

  start(): void {
    for (const id of this.#live.keys()) this.#wake(id);
  }

  /** Called when one of the target's transactions has an outcome or has left its queue. */
  changed(target: string): void {
    for (const batch of this.#live.values()) {
      if (batch.entries.some((entry) => entry.target === target && isWatched(batch, entry))) this.#wake(batch.id);
    }
  }

  async stop(): Promise<void> {
    for (const cancel of this.#timers.values()) cancel();
    await Promise.all(this.#turns.values());
  }

  async holderOf(operationId: string): ReturnType<BatchesApi['holderOf']> {
    const { journal } = this.#core;
    if ((await journal.read('operation', operationId)) !== null) return 'command';
    return (await journal.read('batch', batchIdOf(operationId))) === null ? null : 'batch';
  }

  async repeat(asking: BatchAsking): Promise<Outcome<BatchRecord> | null> {
    const known = await this.#core.journal.read('batch', batchIdOf(asking.operationId));
    return known === null ? null : repeatedBatch(known.value, asking);
  }

  /** Submissions are serialized, because the checks of limits and schedules cover all batches. */
  submit(asking: BatchAsking, order: BatchOrder): Promise<Outcome<BatchRecord>> {
    return this.#inTurn('intake', async () => {
      const batch = (await this.repeat(asking)) ?? (await takeInBatch(this.#core.reader, asking, order));
      if (batch.ok && !isClosed(batch.value)) this.#live.set(batch.value.id, batch.value);
      return batch;
    }).finally(() => this.#wake(batchIdOf(asking.operationId)));
  }

  cancel(id: string, by: Requester): Promise<Outcome<BatchRecord>> {
    if (!isBatchId(id)) return Promise.resolve(refused(refusal('batch-unknown', 'That is not the id of a batch.')));
    return this.#inTurn(id, async (): Promise<Outcome<BatchRecord>> => {
      const stored = await this.#core.journal.read('batch', id);
      if (stored === null) return refused(refusal('batch-unknown', `No batch ${id} is kept.`));
      if (stored.value.cancelled !== undefined) return ok(stored.value);
      if (isClosed(stored.value)) return refused(refusal('nothing-to-cancel', `${id} has ended.`));
      const cancelled = { ...stored.value, cancelled: { ...requesterIn(by), at: moment(this.#core.ports.clock) } };
      await this.#persist(stored, cancelled);
      return ok(cancelled);
    }).finally(() => this.#wake(id));
  }

  async read(id: string): ReturnType<BatchesApi['read']> {
    const stored = isBatchId(id) ? await this.#core.journal.read('batch', id) : null;
    if (stored === null) return null;
    const running = new Map<string, string>();
    let version = stored.generation;
    for (const { target } of stored.value.entries.filter(({ begun, end }) => begun && end === undefined)) {
      const receipt = await this.#core.journal.read('operation', operationOf(stored.value, target));
      if (receipt !== null) running.set(target, receipt.value.transaction);
      version = Math.max(version, receipt?.generation ?? 0);
    }
    return { batch: stored.value, running, version };
  }

  open(): readonly string[] {
    const open = [...this.#live.values()].filter(({ endedAt }) => endedAt === undefined);
    return open.sort((a, b) => a.at.wallMs - b.at.wallMs).map(({ id }) => id);
  }

  submitBy(submit: EngineApi['submit']): void {
    this.#submit = submit;
  }

  subscribe(listener: (id: string) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** Runs `work` after all earlier work with the same id has settled. */
  #inTurn<T>(id: string, work: () => Promise<T>): Promise<T> {
    const done = (this.#turns.get(id) ?? Promise.resolve()).then(work);
    const forget = (): void => void (this.#turns.get(id) === last && this.#turns.delete(id));
    const last = done.then(forget, forget);
    this.#turns.set(id, last);
    return done;
  }

  #wake(id: string): void {
    if (this.#awake.has(id)) return;
    this.#awake.add(id);
    void this.#inTurn(id, async () => {
      this.#awake.delete(id);
      const delayMs = await this.#turn(id).catch((fault: unknown) => {
        this.#core.fault(fault, id);
        return PAUSE_MS;
      });
      this.#timers.get(id)?.();
      this.#timers.delete(id);
      if (delayMs === null || this.#core.stopped) return;
      const cancel = this.#core.ports.timers.after(Math.max(1, delayMs), () => this.#wake(id));
      this.#timers.set(id, cancel);
    });
  }

  /**
   * Advances the batch as far as it can go. Returns the delay until the next check, or `null` if no timer is needed.
   */
  async #turn(id: string): Promise<number | null> {
    const { journal, ports } = this.#core;
    while (!this.#core.stopped) {
      const stored = await journal.read('batch', id);
      if (stored === null) return null;
      const batch = stored.value;
      if (isClosed(batch)) this.#live.delete(id);
      else this.#live.set(id, batch);
      for (const listener of this.#listeners) listener(id);

      const entries = await this.#evidence(batch);
      const decision = this.#decide(batch, { now: moment(ports.clock), entries });
      if (decision.kind === 'rest') {
        this.#report();
        return decision.wakeInMs;
      }
      if (decision.kind === 'persist') await this.#persist(stored, decision.batch);
      else if (decision.kind === 'cancel') {
        if (!(await this.#submit(this.#withdrawal(batch, decision.transaction))).ok) return PAUSE_MS;
      } else {
        const { entry } = decision;
        const seen = entries.get(entry.target);
        const submitted = await this.#submit(commandOf(batch, entry, seen?.generation ?? 0));
        if (submitted.ok) continue;
        if (ASK_AGAIN.has(submitted.refusal.code)) return PAUSE_MS;
        const end = { outcome: 'rejected', transaction: null, refusal: submitted.refusal } as const;
        const ended = withEnd(batch, entry, end, seen?.record ?? null);
        await this.#persist(stored, { ...batch, entries: batch.entries.map((one) => (one === entry ? ended : one)) });
      }
    }
    return null;
  }

  async #evidence(batch: BatchRecord): Promise<ReadonlyMap<string, EntryEvidence & { generation: number }>> {
    const { journal } = this.#core;
    const read = async ({ target, begun }: BatchEntry) => {
      const record = batch.schedule === undefined ? null : await journal.read('target', target);
      const receipt = begun ? await journal.read('operation', operationOf(batch, target)) : null;
      const transaction = receipt === null ? null : await journal.read('transaction', receipt.value.transaction);
      const seen = { record: record?.value ?? null, transaction: transaction?.value ?? null };
      const isNext = begun && receipt === null && batch.schedule === undefined;
      const lastWord = isNext ? await this.#lastCommand(target) : null;
      return [target, { ...seen, ...(lastWord && { lastWord }), generation: record?.generation ?? 0 }] as const;
    };
    return new Map(await Promise.all(batch.entries.filter((entry) => isWatched(batch, entry)).map(read)));
  }

  async #lastCommand(target: string): Promise<EntryEvidence['lastWord']> {
    const { journal } = this.#core;
    // A removed target has no `desired` record, so its last command is found in its receipts.
    const id =
      (await journal.read('desired', target))?.value.operation ??
      (await journal.read('receipts', target))?.value.kept.at(-1);
    const last = id === undefined ? undefined : (await journal.read('operation', id))?.value;
    if (last?.operation.endsWith(`:${target}`) !== true) return last;
    // A batch's command counts as submitted at the time of the batch.
    const batch = await journal.read('batch', batchIdOf(last.operation.slice(0, -target.length - 1)));
    return { ...last, at: batch?.value.at ?? last.at };
  }

  #withdrawal(batch: BatchRecord, transaction: string): Withdrawal {
    const { ids, clock } = this.#core.ports;
    const by = batch.cancelled ?? { actor: SCHEDULE, tenant: batch.tenant, reason: `${batch.id} is too late` };
    return { kind: 'cancel', operationId: risingId(ids, clock, 'op'), transaction, ...requesterIn(by) };
  }

  async #persist({ value: before, generation }: StoredBatch, batch: BatchRecord): Promise<void> {
    const { id, title, cancelled, endedAt, entries } = batch;
    const historyEntry = (kind: string, by: Requester, body: { readonly outcome?: string }) =>
      askedEntry(by, { kind, subject: id, atMs: this.#core.ports.clock.wallMs(), body: { title, ...body } });
    const outcome = `${entries.filter(({ end }) => endedWell(end)).length} of ${entries.length} done`;
    const history = [
      ...(cancelled !== undefined && before.cancelled === undefined
        ? [historyEntry('batch.cancelled', cancelled, {})]
        : []),
      ...(endedAt !== undefined && before.endedAt === undefined
        ? [historyEntry('batch.ended', batch, { outcome })]
        : []),
    ];
    const { kind } = await this.#core.journal.commit([put('batch', id, batch, generation)], history);
    if (kind !== 'committed') throw new StoreFault('store-write-failed', `${id}: ${kind}`);
  }

  /** Opens an incident for each target that missed its schedule, and closes the incidents that no longer apply. */
  #report(): void {
    const details = new Map<string, string>();
    for (const batch of this.#live.values()) {
      for (const { target, end } of batch.entries.filter(({ missed }) => missed)) {
        const why = end?.refusal?.reason ?? '';
        details.set(target, `${batch.id} did not deploy ${target}: ${end?.outcome}. ${why}`.trim());
      }
    }
    for (const target of new Set([...this.#reported, ...details.keys()])) {
      const detail = details.get(target);
      this.#core.incidents.report(target, new Map(detail ? [['schedule-missed', detail]] : []), 'batches');
    }
    this.#reported = new Set(details.keys());
  }
}

/**
 * Builds an entry's command. A scheduled one is accepted only if the target is unchanged since the decision read it.
 */
const commandOf = (batch: BatchRecord, { target, request }: BatchEntry, generation: number): Command => ({
  ...request,
  ...requesterIn(batch),
  target,
  operationId: operationOf(batch, target),
  ...(batch.schedule === undefined ? {} : { ifGeneration: generation }),
});
