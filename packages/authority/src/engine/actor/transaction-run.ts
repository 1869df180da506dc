import type { Moment } from '@idunn/kernel';
import type { Wait } from '../../decisions/steps/decision.ts';
import type { ActivationEvidence, DeployEvidence, Marks } from '../../decisions/steps/evidence.ts';
import type { TransactionRecord } from '../../records/transaction.ts';
import { type EffectMemory, EffectRunner } from '../effects/effect-runner.ts';

/** Evidence that is costly to read. A run keeps it until an event or an effect makes it stale. */
export type RunReadings = Pick<DeployEvidence, 'rows' | 'route' | 'claim' | 'consent' | 'holder' | 'others'> & {
  readonly processes: Readonly<Record<string, Pick<ActivationEvidence, 'found' | 'process'>>>;
};

/** A run's in-memory state, as plain values. It is lost in a crash. */
export interface RunMemory extends EffectMemory {
  readonly reached: Readonly<Record<string, number>>;
  readonly receipts: Marks['receipts'];
  readonly readings: RunReadings | null;
  readonly readAtMs: number;
  readonly waiting: TransactionRun['waiting'];
}

/** One transaction running in this process. Everything except the record is lost in a crash. */
export class TransactionRun {
  tx: TransactionRecord;
  generation: number;
  readonly effects = new EffectRunner();
  readonly reached: Record<string, number> = {};
  #receipts: Marks['receipts'] = {};
  /** The record never changes, so it is read once. `undefined` until then. */
  expectedLive: DeployEvidence['expectedLive'] | null;
  readings: RunReadings | null = null;
  readAtMs = 0;
  /** Counts the calls of `dropReadings`, so that a reading which began before the last one is not kept. */
  readingsDropped = 0;
  waiting: { readonly wait: Wait; readonly since: Moment } | null = null;
  cancelTimer: (() => void) | null = null;

  constructor(tx: TransactionRecord, generation: number) {
    this.tx = tx;
    this.generation = generation;
  }

  get memory(): RunMemory {
    const { readings, readAtMs, waiting } = this;
    const reached = { ...this.reached };
    return { ...this.effects.memory, reached, receipts: this.#receipts, readings, readAtMs, waiting };
  }

  /** Restores a snapshot of the in-memory state, including the effects in progress. */
  recall(memory: RunMemory): void {
    this.effects.recall(memory);
    Object.assign(this.reached, memory.reached);
    this.#receipts = memory.receipts;
    this.readings = memory.readings;
    this.readAtMs = memory.readAtMs;
    this.waiting = memory.waiting;
  }

  /** The world may have changed, so the next decision reads it again. */
  dropReadings(): void {
    this.readings = null;
    this.readingsDropped += 1;
  }

  abort(): void {
    this.effects.abort();
    this.clearTimer();
  }

  marks(firstWrites: Marks['firstWrites']): Marks {
    return { reached: this.reached, firstWrites, receipts: this.#receipts };
  }

  /**
   * Keeps the observer's last Ready receipt for each activation. It stays valid while the observer is unreachable (I4).
   */
  hear(slots: Readonly<Record<string, ActivationEvidence>>): void {
    const receipts: Record<string, Marks['receipts'][string]> = {};
    for (const [activation, { correlation }] of Object.entries(slots)) {
      const said = correlation.kind === 'seen' ? correlation.value.ready : null;
      const ready = correlation.kind === 'unknown' ? this.#receipts[activation] : said;
      if (ready?.activation === activation) receipts[activation] = ready;
    }
    this.#receipts = receipts;
  }

  clearTimer(): void {
    this.cancelTimer?.();
    this.cancelTimer = null;
  }
}
