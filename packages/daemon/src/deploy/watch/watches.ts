import { admissionsOf, recordsOf, type TargetRecord } from '@idunn/authority';
import { type Clock, type RecordStore, StoreFault, type Timers, Turns } from '@idunn/kernel';
import { listRecords, readRecord } from '../../core/records.ts';
import { nextWatch, versionsNow } from './next-watch.ts';
import {
  FINDINGS_KIND,
  type FindingsRecord,
  keyIn,
  NO_FINDINGS,
  recordsOfWatch,
  type ServedVersion,
  WATCH_KIND,
  type Watch,
  type WatchRecord,
} from './record.ts';
import { causeOf, correctionOf } from './report.ts';
import { isStillLive, type VersionSources } from './same-version.ts';
import { versionToRetain } from './versions.ts';
import type { Watched } from './watched.ts';

/**
 * How long a target's errors open no incident besides the watch's: after a first rise, and after a rollback, until the
 * last errors have been sampled.
 */
const ACTS_MS = { suspected: 90_000, rolledBack: 15_000 } as const;

const TIDY_AGAIN_MS = 5_000;

export interface WatchesDeps extends VersionSources {
  readonly store: Pick<RecordStore, 'get' | 'getCached' | 'list' | 'commit'>;
  readonly clock: Pick<Clock, 'wallMs'>;
  readonly timers: Timers;
  durationMs(target: string): number;
  /** Takes one watch to its end. */
  run(watch: Watch, changes: Pick<Watched, 'keep' | 'suspect'>, signal: AbortSignal): Promise<void>;
  /** Called when the target's watch has changed. */
  changed(target: string): void;
  /**
   * Deletes what only an automatic rollback would need. Called whenever a watch or a transaction may have ended.
   * `isWatched` says whether the live version has yet to pass its watch. Returns whether to call it again later.
   */
  tidy?(target: string, isWatched: () => Promise<boolean>): Promise<boolean>;
  onFault(fault: unknown, target: string): void;
}

/** In these states, the watch has not accepted the live version, and may still roll it back. */
const UNDECIDED: ReadonlySet<Watch['shown']['state']> = new Set(['watching', 'errors', 'rolling-back']);

/** Keeps one watch for each target's latest deployment. It follows the records, so a crash loses no watch. */
export class DeploymentWatches {
  readonly #deps: WatchesDeps;
  readonly #records = new Map<string, Watch>();
  /** The versions and the corrections outlast a watch, which ends with the next `down` or deployment. */
  readonly #versions = new Map<string, readonly ServedVersion[]>();
  readonly #corrections = new Map<string, string>();
  readonly #running = new Map<string, AbortController>();
  readonly #actsUntilMs = new Map<string, number>();
  readonly #cancelTidy = new Map<string, () => void>();
  readonly #turns = new Turns();
  #isStopped = false;

  constructor(deps: WatchesDeps) {
    this.#deps = deps;
  }

  /** Call before the engine starts, because a deployment that it resumes must retain the last good release. */
  async load(): Promise<void> {
    const { store } = this.#deps;
    const findingsRecords = (await recordsOf(store, FINDINGS_KIND, null)).map(
      ({ value }) => value as unknown as FindingsRecord,
    );
    for (const { target, findings } of findingsRecords) this.#versions.set(target, findings.versions);
    const byTransaction = new Map(findingsRecords.map(({ transaction, findings }) => [transaction, findings]));
    for (const { value } of await recordsOf(store, WATCH_KIND, null)) {
      const record = value as unknown as WatchRecord;
      this.#remember({
        ...record,
        ...(byTransaction.get(record.shown.transaction) ?? (await this.#findingsFor(record))),
      });
    }
  }

  /** Reconstructs the findings of a watch that an earlier release of Idunn began. */
  async #findingsFor({ target, shown }: WatchRecord): Promise<typeof NO_FINDINGS> {
    const { store } = this.#deps;
    const record = await readRecord(store, 'target', target);
    const isOpen = record !== null && (shown.state === 'watching' || shown.state === 'errors');
    return {
      ...NO_FINDINGS,
      versions: isOpen ? await versionsNow(this.#deps, record, []) : [],
    };
  }

  async start(): Promise<void> {
    const { store } = this.#deps;
    for (const target of this.#records.keys()) this.#deps.changed(target);
    for (const record of await listRecords(store, 'target', null)) {
      const isOpen = this.#records.get(record.target)?.shown.state !== 'passed';
      if (isOpen && (this.#records.has(record.target) || this.#isRecent(record))) this.look(record.target);
      else this.#tidy(record.target);
    }
  }

  of(target: string): Watch | undefined {
    return this.#records.get(target);
  }

  lastGoodRelease(target: string): string | undefined {
    return versionToRetain(this.#versions.get(target) ?? [])?.release;
  }

  /** Why the target's last incident about a deployment was wrong, if it was. */
  correctionOf(target: string): string | undefined {
    return this.#corrections.get(target);
  }

  /** Whether the watch is confirming a rise or rolling back, so that the errors need no incident of their own. */
  isActing(target: string): boolean {
    const isRollingBack = this.of(target)?.shown.state === 'rolling-back' && this.#running.has(target);
    return isRollingBack || this.#deps.clock.wallMs() < (this.#actsUntilMs.get(target) ?? 0);
  }

  /** Call after each of the target's transactions. */
  look(target: string): void {
    this.#turns.take(target, () => this.#look(target)).catch((fault: unknown) => this.#deps.onFault(fault, target));
    this.#tidy(target);
  }

  #tidy(target: string): void {
    const isWatched = async (): Promise<boolean> => {
      const due = await this.#due(target, this.#records.get(target) ?? null);
      return due !== null && UNDECIDED.has(due.shown.state);
    };
    const tidy = async (): Promise<void> => {
      this.#cancelTidy.get(target)?.();
      this.#cancelTidy.delete(target);
      const isDueAgain = !this.#isStopped && (await this.#deps.tidy?.(target, isWatched));
      if (!isDueAgain || this.#isStopped) return;
      const cancel = this.#deps.timers.after(TIDY_AGAIN_MS, () => this.#tidy(target));
      this.#cancelTidy.set(target, cancel);
    };
    this.#turns.take(target, tidy).catch((fault: unknown) => this.#deps.onFault(fault, target));
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    for (const cancel of this.#cancelTidy.values()) cancel();
    for (const running of this.#running.values()) running.abort();
    await Promise.all([...this.#running.keys()].map((target) => this.#turns.take(target, async () => {})));
  }

  async #look(target: string): Promise<void> {
    if (this.#isStopped) return;
    const current = this.#records.get(target) ?? null;
    const due = await this.#due(target, current);
    if (due !== current) {
      this.#running.get(target)?.abort();
      this.#running.delete(target);
      await this.#keep(target, due);
    }

    if (due === null || this.#running.has(target) || this.#isStopped) return;
    const running = new AbortController();
    this.#running.set(target, running);
    const keep = (next: Watch): Promise<void> =>
      this.#turns.take(target, () => {
        running.signal.throwIfAborted();
        this.#tidy(target);
        return this.#keep(target, next);
      });
    const suspect = (): void => void this.#actsUntilMs.set(target, this.#deps.clock.wallMs() + ACTS_MS.suspected);
    this.#deps.run(due, { keep, suspect }, running.signal).catch((fault: unknown) => {
      if (running.signal.aborted) return;
      this.#running.delete(target);
      this.#deps.onFault(fault, target);
    });
  }

  /** The record that the target should have now. */
  async #due(target: string, current: Watch | null): Promise<Watch | null> {
    const { store } = this.#deps;
    const record = await readRecord(store, 'target', target);
    // Forget the versions of a removed service, because a new service may get its name.
    if (record === null || admissionsOf(record).length === 0) this.#versions.delete(target);
    const [latest] = record?.admitted ? admissionsOf(record) : [];
    if (record === null || latest === undefined) return null;
    if (current !== null && (await isStillLive(this.#deps, record, current.shown.transaction))) return current;
    const tx = await readRecord(store, 'transaction', latest.transaction);
    // The watch's own rollback starts no new watch.
    if (tx !== null && tx.operation === current?.operationId) return current;
    const kind = tx?.request.kind;
    if (tx === null || (kind !== 'up' && kind !== 'rollback') || !this.#isRecent(record)) return null;
    const known = this.#versions.get(target) ?? [];
    const [newest, ...earlier] = await versionsNow(this.#deps, record, known);
    if (newest?.transaction !== latest.transaction) return null;
    const watchMs = this.#deps.durationMs(target);
    return nextWatch(target, [newest, ...earlier], { before: current, watchMs, isRollback: kind === 'rollback' });
  }

  #isRecent(record: TargetRecord): boolean {
    const admittedMs = admissionsOf(record)[0]?.admittedAt.wallMs ?? 0;
    return this.#deps.clock.wallMs() < admittedMs + this.#deps.durationMs(record.target);
  }

  async #keep(target: string, next: Watch | null): Promise<void> {
    const [record = null, findings] = next === null ? [] : recordsOfWatch(next);
    const mutations = [
      { key: keyIn(WATCH_KIND, target), expect: 'any', next: record } as const,
      ...(findings === undefined
        ? []
        : [{ key: keyIn(FINDINGS_KIND, target), expect: 'any', next: findings } as const]),
    ];
    const { kind } = await this.#deps.store.commit({ mutations });
    if (kind !== 'committed') throw new StoreFault('store-write-failed', `the watch of ${target}: ${kind}`);
    if (next === null) this.#records.delete(target);
    else this.#remember(next);
    if (next?.shown.state !== 'rolled-back') this.#actsUntilMs.delete(target);
    else this.#actsUntilMs.set(target, this.#deps.clock.wallMs() + ACTS_MS.rolledBack);
    this.#deps.changed(target);
  }

  #remember(watch: Watch): void {
    const { target, versions } = watch;
    this.#records.set(target, watch);
    this.#versions.set(target, versions);
    const correction = correctionOf(watch);
    if (correction !== undefined) this.#corrections.set(target, correction);
    else if (causeOf(watch) !== null) this.#corrections.delete(target);
  }
}
