import { type Moment, moment } from '@idunn/kernel';
import { changeNote } from '../../decisions/rollout/changes.ts';
import type { Decision, Persist, Wait } from '../../decisions/steps/decision.ts';
import type { Phase } from '../../model/phase.ts';
import type { TransactionRecord } from '../../records/transaction.ts';
import type { TransactionEvent, TransactionView } from '../api.ts';
import type { EngineCore } from '../core.ts';
import { isoAt, noteOf, phaseEvents } from '../show.ts';
import { readSwitch } from '../views/find-transaction.ts';
import type { TransactionRun } from './transaction-run.ts';

const HANDOVER: readonly Phase[] = [
  'incumbent-fenced',
  'write-lease-granted',
  'ready-observed',
  'route-published',
  'route-observed',
];

/** Publishes the events of one target's transactions. No decision depends on them. */
export class EventPublisher {
  readonly #core: EngineCore;
  readonly #target: string;

  constructor(core: EngineCore, target: string) {
    this.#core = core;
    this.#target = target;
  }

  /** Publishes the phases that a new restart enters immediately. */
  began({ id, log }: TransactionRecord): void {
    const now = moment(this.#core.ports.clock);
    log.forEach(({ phase, note, tookMs }) => {
      const event = { event: 'phase' as const, phase: phase as Phase, note };
      this.#emit(id, now, { ...event, tookMs: null });
      if (tookMs !== null) this.#emit(id, now, { ...event, tookMs });
    });
  }

  /** Publishes handover phases as soon as they are observed. They are recorded later, outside the hot path. */
  reached(run: TransactionRun, decision: Decision, now: Moment): void {
    const { reached } = decision;
    if (reached === undefined || run.tx.state.phase === 'returning') return;
    const from = HANDOVER.indexOf(reached);
    for (const phase of HANDOVER.slice(0, from + 1)) {
      if (run.reached[phase] !== undefined) continue;
      run.reached[phase] = now.monotonicMs;
      if (phase !== 'incumbent-fenced') {
        this.#emit(run.tx.id, now, { event: 'phase', phase, tookMs: null, note: null });
      }
    }
  }

  /** Publishes the events of a commit. `before` is the record that it replaced. */
  persisted(
    run: TransactionRun,
    before: TransactionRecord,
    decision: Persist,
    now: Moment,
    switched?: Pick<TransactionView, 'switched'>,
  ): void {
    if (decision.rollout !== undefined)
      this.progress(run.tx.id, { step: 'rollout', text: changeNote(decision.rollout) });
    const shown = Object.keys(run.reached);
    for (const event of phaseEvents(before, run.tx, decision.entered, shown)) this.#emit(run.tx.id, now, event);
    if (decision.result !== undefined && run.tx.result !== null) {
      this.#emit(run.tx.id, now, { event: 'outcome', ...run.tx.result, ...switched });
    }
    if (decision.followedBy) this.#emit(decision.followedBy.transaction, now, { event: 'queued', ahead: 0 });
  }

  /** Publishes an outcome that was committed although the commit's reply was lost. */
  async missed({ tx }: TransactionRun, { id, result }: TransactionRecord): Promise<void> {
    if (tx.result !== null || result === null) return;
    const switched = await readSwitch(this.#core.journal, id);
    this.#emit(id, moment(this.#core.ports.clock), { event: 'outcome', ...result, ...switched });
  }

  progress(transaction: string, note: { readonly step: string; readonly text: string }): void {
    this.#emit(transaction, moment(this.#core.ports.clock), { event: 'progress', ...note });
  }

  /**
   * Publishes what a run waits for, or `null` when it continues. Each wait is published once and keeps its start time.
   */
  waits(run: TransactionRun, decision: Wait | null, now: Moment): void {
    const before = run.waiting;
    if (decision === null) run.clearTimer();
    if (before?.wait.what === decision?.what) {
      if (before !== null && decision !== null) run.waiting = { wait: decision, since: before.since };
      return;
    }
    run.waiting = decision === null ? null : { wait: decision, since: now };
    this.#emit(run.tx.id, now, { event: 'wait', wait: run.waiting === null ? null : noteOf(run.waiting, now) });
  }

  #emit(
    transaction: string,
    now: Moment,
    event: DistributiveOmit<TransactionEvent, 'at' | 'target' | 'transaction'>,
  ): void {
    this.#core.emit({ at: isoAt(now), target: this.#target, transaction, ...event });
  }
}

type DistributiveOmit<T, K extends PropertyKey> = T extends unknown ? Omit<T, K> : never;
