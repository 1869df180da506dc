import type { Requester } from '@idunn/authority';
import type { BackupTrial } from '@idunn/client';
import { type Outcome, type RecordStore, type Timers, Turns } from '@idunn/kernel';
import { IDUNN } from './manager.ts';
import { isTrialOwed, keyOfTrial, recordAfter, TRIAL_KIND, type TrialRecord } from './trial-record.ts';

/** How long a test restore waits after a backup or the daemon's start, so that deployments and uploads can finish. */
export const TRIAL_DELAY_MS = 600_000;

export interface TrialsDeps {
  readonly store: Pick<RecordStore, 'list' | 'commit'>;
  /** Tries a file, or without one the newest backup and its off-site copy. */
  readonly run: (order: TrialOrder, signal: AbortSignal) => Promise<Outcome<BackupTrial>>;
  /** Whether a scheduled test restore should wait, because backups are being uploaded. */
  readonly isBusy: () => boolean;
  /** Called when `failureOf` may have changed. */
  readonly changed: () => void;
  readonly timers: Timers;
  readonly log: (text: string) => void;
}

export interface TrialOrder {
  readonly target: string;
  readonly file?: string | undefined;
  readonly by: Requester;
}

/** Runs test restores, one at a time in the fleet, and keeps the last result of each target. */
export class BackupTrials {
  readonly #deps: TrialsDeps;
  readonly #records = new Map<string, TrialRecord>();
  /** The scheduled test restores that wait or run. */
  readonly #planned = new Map<string, AbortController>();
  /**
   * The backup that a scheduled test restore last ended on. A refusal leaves no record, and must not be repeated at
   * once.
   */
  readonly #done = new Map<string, number>();
  readonly #turns = new Turns();
  readonly #stop = new AbortController();

  constructor(deps: TrialsDeps) {
    this.#deps = deps;
  }

  async load(): Promise<void> {
    for (const { value } of await this.#deps.store.list(TRIAL_KIND.space, TRIAL_KIND.kind, { limit: 10_000 })) {
      const record = value as unknown as TrialRecord;
      this.#records.set(record.target, record);
    }
  }

  statusOf(target: string): BackupTrial | undefined {
    return this.#records.get(target)?.last;
  }

  failureOf(target: string): string | null {
    const failures = this.#records.get(target)?.failures;
    return failures?.local ?? failures?.offsite ?? null;
  }

  /** Runs a test restore. A named file may be old or foreign, so only the newest backup decides the status. */
  try(order: TrialOrder, outer: AbortSignal): Promise<Outcome<BackupTrial>> {
    const { target, file } = order;
    const signal = AbortSignal.any([outer, this.#stop.signal]);
    return this.#turns.take('trial', async () => {
      const tried = await this.#deps.run(order, signal);
      if (tried.ok && file === undefined && !signal.aborted) {
        await this.#keep(target, recordAfter(this.#records.get(target), tried.value));
      }
      return tried;
    });
  }

  /**
   * Plans a test restore if the target's newest scheduled backup is owed one, and otherwise withdraws a planned one.
   */
  consider(target: string, takenMs: number, everyDays: number): void {
    const isOwed = isTrialOwed(this.#records.get(target), takenMs, everyDays) && this.#done.get(target) !== takenMs;
    if (!isOwed) return this.withdraw(target);
    if (this.#planned.has(target) || this.#stop.signal.aborted) return;
    const { timers, isBusy, log } = this.#deps;
    const planned = new AbortController();
    this.#planned.set(target, planned);
    const begin = async (): Promise<void> => {
      // The scheduler considers the target again within a minute.
      if (isBusy()) return this.withdraw(target);
      const tried = await this.try({ target, by: IDUNN }, planned.signal).catch(String);
      if (planned.signal.aborted) return;
      this.#done.set(target, takenMs);
      this.#planned.delete(target);
      const because = typeof tried === 'string' ? tried : tried.ok ? null : tried.refusal.reason;
      if (because !== null) log(`the backup of ${target} was not tried: ${because}`);
    };
    planned.signal.addEventListener(
      'abort',
      timers.after(TRIAL_DELAY_MS, () => void begin()),
    );
  }

  withdraw(target: string): void {
    this.#planned.get(target)?.abort();
    this.#planned.delete(target);
  }

  /** Forgets the results of a removed target. A later target of that name has other data. */
  async forget(target: string): Promise<void> {
    this.withdraw(target);
    if (this.#records.has(target)) await this.#keep(target, null);
  }

  async stop(): Promise<void> {
    this.#stop.abort();
    for (const target of this.#planned.keys()) this.withdraw(target);
    await this.#turns.take('trial', async () => {});
  }

  async #keep(target: string, next: TrialRecord | null): Promise<void> {
    await this.#deps.store.commit({ mutations: [{ key: keyOfTrial(target), expect: 'any', next }] });
    if (next === null) this.#records.delete(target);
    else this.#records.set(target, next);
    this.#deps.changed();
  }
}
