import { admissionsOf, type IncidentCode, recordsOf, type TargetRecord } from '@idunn/authority';
import { type Clock, type RecordStore, StoreFault, Turns } from '@idunn/kernel';
import { differsOnlyInDomains } from '@idunn/release';
import { listRecords, readPlans, readRecord } from '../records.ts';
import { keyIn, WATCH_KIND, type WatchRecord } from './record.ts';
import { isStillLive } from './still-live.ts';
import type { Watched } from './watch.ts';

/** How long the watch alone reports a target's errors: after a first rise, and until the last of them are sampled. */
const ACTS_MS = { suspected: 90_000, rolledBack: 15_000 } as const;

export interface WatchesDeps {
  readonly store: Pick<RecordStore, 'get' | 'getCached' | 'list' | 'commit'>;
  readonly clock: Pick<Clock, 'wallMs'>;
  durationMs(target: string): number;
  /** Takes one watch to its end. */
  run(record: WatchRecord, changes: Pick<Watched, 'keep' | 'suspect'>, signal: AbortSignal): Promise<void>;
  /** Called when `causeOf` may have changed. */
  changed(target: string): void;
  onFault(fault: unknown, target: string): void;
}

const INCIDENTS: Readonly<Record<string, IncidentCode>> = {
  errors: 'errors-after-deployment',
  'rolled-back': 'deployment-rolled-back',
};

const UNPROVEN: ReadonlySet<string> = new Set(['watching', 'not-judged', 'errors']);

/** Keeps one watch for each target's latest deployment. It follows the records, so a crash loses no watch. */
export class DeploymentWatches {
  readonly #deps: WatchesDeps;
  readonly #records = new Map<string, WatchRecord>();
  readonly #running = new Map<string, AbortController>();
  readonly #actsUntilMs = new Map<string, number>();
  readonly #turns = new Turns();
  #isStopped = false;

  constructor(deps: WatchesDeps) {
    this.#deps = deps;
  }

  async start(): Promise<void> {
    const { store } = this.#deps;
    for (const { value } of await recordsOf(store, WATCH_KIND, null)) {
      const record = value as unknown as WatchRecord;
      this.#records.set(record.target, record);
      this.#deps.changed(record.target);
    }
    for (const record of await listRecords(store, 'target', null)) {
      const isOpen = this.#records.get(record.target)?.shown.state !== 'passed';
      if (isOpen && (this.#records.has(record.target) || this.#isRecent(record))) this.look(record.target);
    }
  }

  statusOf(target: string): WatchRecord['shown'] | undefined {
    return this.#records.get(target)?.shown;
  }

  /** Whether the watch is confirming a rise or rolling back, so that the errors need no incident of their own. */
  isActing(target: string): boolean {
    const isRollingBack = this.statusOf(target)?.state === 'rolling-back' && this.#running.has(target);
    return isRollingBack || this.#deps.clock.wallMs() < (this.#actsUntilMs.get(target) ?? 0);
  }

  causeOf(target: string): readonly [IncidentCode, string] | null {
    const shown = this.statusOf(target);
    const code = INCIDENTS[shown?.state ?? ''];
    return shown && code
      ? [code, `After the deployment of commit ${shown.revision.slice(0, 12)}, ${shown.because}`]
      : null;
  }

  /** Call after each of the target's transactions. */
  look(target: string): void {
    this.#turns.take(target, () => this.#look(target)).catch((fault: unknown) => this.#deps.onFault(fault, target));
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    for (const running of this.#running.values()) running.abort();
    await Promise.all([...this.#running.keys()].map((target) => this.#turns.take(target, async () => {})));
  }

  async #look(target: string): Promise<void> {
    if (this.#isStopped) return;
    const known = this.#records.get(target) ?? null;
    const due = await this.#due(target, known);
    if (due !== known) {
      this.#running.get(target)?.abort();
      this.#running.delete(target);
      await this.#keep(target, due);
    }
    if (due === null || this.#running.has(target) || this.#isStopped) return;
    const running = new AbortController();
    this.#running.set(target, running);
    const keep = (next: WatchRecord): Promise<void> =>
      this.#turns.take(target, () => {
        running.signal.throwIfAborted();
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
  async #due(target: string, known: WatchRecord | null): Promise<WatchRecord | null> {
    const { store } = this.#deps;
    const record = await readRecord(store, 'target', target);
    const [latest, before] = record?.admitted ? admissionsOf(record) : [];
    if (record === null || latest === undefined) return null;
    if (known !== null && (await isStillLive(store, record, known.shown.transaction))) return known;
    const tx = await readRecord(store, 'transaction', latest.transaction);
    if (tx !== null && tx.operation === known?.operationId) return known;
    const kind = tx?.request.kind;
    if (tx === null || (kind !== 'up' && kind !== 'rollback') || !this.#isRecent(record)) return null;
    // A rollback keeps the domains and the password, so it could not undo this deployment.
    if (before && differsOnlyInDomains(...Object.values(await readPlans(store, [latest, before])))) return null;
    const isUnproven = known !== null && UNPROVEN.has(known.shown.state);
    const earlierMs = isUnproven ? (known.earlierMs ?? known.previous?.sinceMs) : undefined;
    const { transaction, revision, admittedAt } = latest;
    const [since = '', until = ''] = [0, this.#deps.durationMs(target)].map((ms) =>
      new Date(admittedAt.wallMs + ms).toISOString(),
    );
    // The new version gets its first requests during the handover, a moment before its admission.
    const untilMs = (tx.log.find(({ phase }) => phase === 'incumbent-fenced')?.at ?? admittedAt).wallMs;
    return {
      schema: 'idunn.watch/v1',
      target,
      shown: { transaction, revision, state: 'watching', since, until, because: null },
      previous:
        before === undefined || before.beforeMove === true
          ? null
          : { release: before.release, revision: before.revision, sinceMs: before.admittedAt.wallMs, untilMs },
      ...(earlierMs !== undefined && { earlierMs }),
      ...(kind === 'rollback' && { isRollback: true }),
      operationId: null,
    };
  }

  #isRecent(record: TargetRecord): boolean {
    const admittedMs = admissionsOf(record)[0]?.admittedAt.wallMs ?? 0;
    return this.#deps.clock.wallMs() < admittedMs + this.#deps.durationMs(record.target);
  }

  async #keep(target: string, next: WatchRecord | null): Promise<void> {
    const mutations = [{ key: keyIn(WATCH_KIND, target), expect: 'any', next }] as const;
    const { kind } = await this.#deps.store.commit({ mutations });
    if (kind !== 'committed') throw new StoreFault('store-write-failed', `the watch of ${target}: ${kind}`);
    if (next === null) this.#records.delete(target);
    else this.#records.set(target, next);
    if (next?.shown.state !== 'rolled-back') this.#actsUntilMs.delete(target);
    else this.#actsUntilMs.set(target, this.#deps.clock.wallMs() + ACTS_MS.rolledBack);
    this.#deps.changed(target);
  }
}
