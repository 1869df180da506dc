import { type Code, catalogue, type Moment, moment, StoreFault } from '@idunn/kernel';
import { explainedBy, type IncidentCode } from '../../model/incident-code.ts';
import type { FleetPorts } from '../../ports/engine-ports.ts';
import { type IncidentRecord, incidentKey, incidentKind } from '../../records/incident.ts';
import { WHOLE_FLEET } from '../../stops/record.ts';
import type { EngineApi, EngineEvent, IncidentEvent } from '../api.ts';
import type { Journal } from '../journal.ts';
import { isoAt } from '../show.ts';
import { StoreOutage } from '../store-outage.ts';
import { Flapping } from './flapping.ts';
import { eventOf, historyOf } from './incident-events.ts';
import { IncidentRecords, type StoredIncident } from './incident-records.ts';

/** A cause that ends within this time opens no incident. */
const OPEN_AFTER_MS = 1_000;
/**
 * A cause that returns within this time keeps its incident open. This lets a restarted daemon check everything first.
 */
const CLOSE_AFTER_MS = 3_000;
/** Delay before retrying a failed store write. No target ever waits for an incident write. */
const AGAIN_MS = 5_000;
/**
 * How long an incident still explains symptoms after its cause has ended. Symptoms are judged over about a minute, so
 * they outlast the cause.
 */
const EXPLAINS_AFTER_CLOSE_MS = 90_000;

export type Causes = ReadonlyMap<IncidentCode, string>;
/**
 * The components that report incident causes. Per target: its actor, backups, jobs, binding, freezes and holds, route,
 * and the observer's verdicts. For the whole fleet: the links to the helper programs.
 */
export type IncidentSource =
  | 'adoption'
  | 'backups'
  | 'batches'
  | 'certificates'
  | 'deployments'
  | 'health'
  | 'own-data'
  | 'resources'
  | 'set-aside'
  | 'firewall'
  | 'take-over'
  | 'settings'
  | 'websites'
  | 'jobs'
  | 'work'
  | 'writers'
  | 'stops'
  | 'binding'
  | 'region'
  | 'releases'
  | 'route'
  | 'site'
  | 'state'
  | 'trust'
  | 'unrecorded'
  | 'verdicts'
  | 'links';

/** One engine component's report about a target. */
interface ReportedCauses {
  readonly causes: Causes;
  /** Codes that the component cannot evaluate now. Their recorded incidents stay unchanged (I10). */
  readonly unsure: ReadonlySet<IncidentCode>;
}
const NOTHING: ReportedCauses = { causes: new Map(), unsure: new Set() };

/**
 * The fleet's durable incidents. They open and close automatically from the causes that each target currently reports.
 * Each change is published once it is durable. If there are notifiers, a closed incident's record is kept until they
 * acknowledge the closing, so the next daemon sends what a crashed one did not. Targets never wait for these writes.
 */
export class IncidentTracker {
  readonly #ports: FleetPorts;
  readonly #records: IncidentRecords;
  readonly #flapping = new Flapping();
  readonly #emit: (event: IncidentEvent) => void;
  readonly #onFault: (fault: unknown) => void;
  readonly #keepsEnds: () => boolean;
  /** The causes that each engine component reports, by target. */
  readonly #parts = new Map<string, Map<IncidentSource, ReportedCauses>>();
  /** When a cause was first seen to differ from what is recorded, monotonic milliseconds. */
  readonly #since = new Map<string, { readonly atMs: number; readonly at: Moment }>();
  /** When the cause of each closed incident ended, monotonic milliseconds. */
  readonly #endedAtMs = new Map<string, number>();
  /** The targets that are down or removed. Their causes cannot return, so none counts as flapping. */
  readonly #down = new Set<string>();
  readonly #outage = new StoreOutage();
  #writing: Promise<void> = Promise.resolve();
  #cancelTimer: (() => void) | null = null;
  #dueMs = Number.POSITIVE_INFINITY;
  #isUncertain = false;
  #stopped = false;

  constructor(
    ports: FleetPorts,
    journal: Journal,
    emit: (event: EngineEvent) => void,
    onFault: (fault: unknown) => void,
    /** True while there are notifiers. They acknowledge events by calling `told`. */
    keepsEnds: () => boolean,
  ) {
    this.#keepsEnds = keepsEnds;
    this.#ports = ports;
    this.#records = new IncidentRecords(journal);
    this.#emit = (event) => emit(this.#withRemedy(event));
    this.#onFault = onFault;
  }

  /** Loads the incidents. Those that an earlier engine opened stay open until their target has been checked. */
  async load(): Promise<void> {
    await this.#records.read();
    for (const [key, { record, longestPauseMs }] of this.#open) {
      if (longestPauseMs !== undefined) this.#flapping.resume(key, record.code, longestPauseMs);
      this.#differ(key, CLOSE_AFTER_MS);
    }
  }

  get #open(): ReadonlyMap<string, StoredIncident> {
    return this.#records.open;
  }

  /** Reloads the incidents after a write failed or its reply was lost, and publishes any changes found. */
  async #readAgain(): Promise<void> {
    const before = [...this.#open.values()].map(({ record }) => record);
    await this.#records.read();
    this.#isUncertain = false;
    const now = moment(this.#ports.clock);
    const after = [...this.#open.values()].map(({ record }) => record);
    const missing = (all: readonly IncidentRecord[], { id }: IncidentRecord): boolean =>
      all.every((one) => one.id !== id);
    for (const one of after.filter((one) => missing(before, one))) this.#emit(eventOf('opened', one, now));
    for (const one of before.filter((one) => missing(after, one))) {
      this.#emit(eventOf('closed', one, this.#records.closedAt(one.id) ?? now));
    }
  }

  /** Replaces one component's report for a target: all current causes, and the codes that it cannot evaluate now. */
  report(
    target: string,
    causes: Causes,
    part: IncidentSource = 'work',
    unsure: ReadonlySet<IncidentCode> = NOTHING.unsure,
  ): void {
    const parts = this.#parts.get(target);
    const before = parts?.get(part) ?? NOTHING;
    if (causes.size + unsure.size + before.causes.size + before.unsure.size === 0) return;
    this.#parts.set(target, new Map(parts).set(part, { causes, unsure }));
    for (const code of new Set([...before.causes.keys(), ...before.unsure, ...causes.keys(), ...unsure])) {
      this.#compare(target, code);
    }
  }

  /** Closes a removed target's incidents immediately, because their causes cannot return. */
  forget(target: string): void {
    this.#parts.delete(target);
    this.noteDown(target, true);
    const { clock } = this.#ports;
    for (const [key, { record }] of this.#open) {
      if (record.target !== target) continue;
      this.#since.set(key, { atMs: clock.monotonicMs() - CLOSE_AFTER_MS, at: moment(clock) });
      this.#wakeIn(0);
    }
  }

  noteDown(target: string, isDown: boolean): void {
    if (!isDown) this.#down.delete(target);
    if (!isDown || this.#down.has(target)) return;
    this.#down.add(target);
    this.#flapping.forget(incidentKey(target, ''));
    if (this.#since.size > 0) this.#wakeIn(CLOSE_AFTER_MS);
  }

  #flaps({ target, code }: IncidentRecord): ReturnType<Flapping['judge']> {
    return this.#down.has(target) ? null : this.#flapping.judge(incidentKey(target, code), code);
  }

  /** Starts or clears the debounce timer, depending on whether the reported cause and the open incident differ. */
  #compare(target: string, code: IncidentCode): void {
    const key = incidentKey(target, code);
    const hasCause = this.#reported(target).has(code);
    const [kept, ended] = [this.#open.get(key), this.#since.get(key)];
    if (hasCause !== (kept !== undefined)) return this.#differ(key, hasCause ? OPEN_AFTER_MS : CLOSE_AFTER_MS);
    this.#since.delete(key);
    if (kept === undefined || ended === undefined || this.#flaps(kept.record) === null) return;
    this.#flapping.returned(key, this.#ports.clock.monotonicMs() - ended.atMs);
    // Schedule a pass of `#settle`, which stores the longest pause of a flapping incident.
    this.#wakeIn(OPEN_AFTER_MS);
  }

  /** A target's current causes, without the symptoms that another incident explains. */
  causes(target: string): Causes {
    return new Map([...this.#reported(target)].filter(([code]) => !this.#isExplained(target, code)));
  }

  #isExplained(target: string, code: IncidentCode): boolean {
    if (this.#open.has(incidentKey(target, code))) return false;
    // The watch counts only the requests since its deployment, so a problem that has ended does not explain them.
    const outlastsMs = code === 'errors-after-deployment' ? 0 : EXPLAINS_AFTER_CLOSE_MS;
    const sinceMs = this.#ports.clock.monotonicMs() - outlastsMs;
    return explainedBy(code).some((other) =>
      [incidentKey(target, other), incidentKey(WHOLE_FLEET, other)].some(
        (key) =>
          this.#lastSeenMs(key) > sinceMs ||
          // If both incidents are about to open, the other one takes precedence if its record kind is `incident`.
          (this.#since.has(key) && !this.#open.has(key) && incidentKind(other) === 'incident'),
      ),
    );
  }

  /**
   * When an incident's cause was last seen, or infinity while the cause lasts. An incident that stays open only because
   * it flaps must hide no other problem.
   */
  #lastSeenMs(key: string): number {
    if (this.#open.has(key)) return this.#since.get(key)?.atMs ?? Number.POSITIVE_INFINITY;
    return this.#endedAtMs.get(key) ?? Number.NEGATIVE_INFINITY;
  }

  /** Includes open incidents whose cause cannot be evaluated now. */
  #reported(target: string): Causes {
    const said = [...(this.#parts.get(target)?.values() ?? [])];
    const doubted = said
      .flatMap(({ unsure }) => [...unsure])
      .flatMap((code) => {
        const kept = this.#open.get(incidentKey(target, code));
        return kept === undefined ? [] : [[code, kept.record.detail] as const];
      });
    return new Map([...doubted, ...said.flatMap(({ causes }) => [...causes])]);
  }

  /** When a cause was first seen, for display. */
  since(target: string, code: string): Moment | null {
    const key = incidentKey(target, code);
    return this.#open.get(key)?.record.openedAt ?? this.#since.get(key)?.at ?? null;
  }

  all(): ReturnType<EngineApi['incidents']> {
    const { open } = this.#outage;
    return [...[...this.#open.values()].map(({ record }) => record), ...(open === null ? [] : [open])]
      .sort((a, b) => a.openedAt.wallMs - b.openedAt.wallMs || (a.id < b.id ? -1 : 1))
      .map((record) => {
        const { id, code, target, openedAt, told } = record;
        const detail = this.causes(target).get(code) ?? record.detail;
        const shown = { id, told, code, subject: target, since: isoAt(openedAt), remedy: this.remedyOf(target, code) };
        const [ended, flaps] = [this.#since.get(incidentKey(target, code)), this.#flaps(record)];
        if (ended === undefined || flaps === null) return { ...shown, detail };
        const minutes = Math.ceil(flaps.calmMs / 60_000);
        const calm = `Not seen now, but it may return. This closes after ${minutes} min without it`;
        return { ...shown, detail: `${calm}. It was: ${detail}`, calmSince: isoAt(ended.at) };
      });
  }

  remedyOf(target: string, code: Code): string {
    return this.#ports.watch?.remedyOf?.(target, code) ?? catalogue[code].remedy;
  }

  #withRemedy(event: IncidentEvent): IncidentEvent {
    return { ...event, remedy: this.#ports.watch?.remedyOf?.(event.target, event.code) ?? event.remedy };
  }

  untold(): readonly IncidentEvent[] {
    return this.#records.untold().map((event) => (event.state === 'opened' ? this.#withRemedy(event) : event));
  }

  /** Records that the notifiers have the event, so that a restarted daemon does not send it again. */
  told(id: string, state: IncidentEvent['state']): void {
    this.#later(() => this.#records.told(id, state));
  }

  async stop(): Promise<void> {
    this.#stopped = true;
    this.#cancelTimer?.();
    await this.#writing;
  }

  #differ(key: string, afterMs: number): void {
    if (!this.#since.has(key))
      this.#since.set(key, { atMs: this.#ports.clock.monotonicMs(), at: moment(this.#ports.clock) });
    this.#wakeIn(afterMs);
  }

  #wakeIn(delayMs: number): void {
    const dueMs = this.#ports.clock.monotonicMs() + delayMs;
    if (this.#stopped || dueMs >= this.#dueMs) return;
    this.#cancelTimer?.();
    this.#dueMs = dueMs;
    this.#cancelTimer = this.#ports.timers.after(delayMs, () => {
      this.#dueMs = Number.POSITIVE_INFINITY;
      this.#cancelTimer = null;
      this.#later(() => this.#settle());
    });
  }

  #later(work: () => Promise<void>): void {
    const before = this.#writing;
    this.#writing = (async () => {
      await before;
      if (this.#stopped) return;
      try {
        if (this.#isUncertain) await this.#readAgain();
        await work();
      } catch (fault) {
        this.#isUncertain = true;
        // Report the fault and retry later. No target waits for this write.
        this.#onFault(fault);
        this.#failed(fault);
        this.#wakeIn(AGAIN_MS);
      }
    })();
  }

  #failed(fault: unknown): void {
    if (!(fault instanceof StoreFault)) return;
    const { ids, clock } = this.#ports;
    const opened = this.#outage.failed(fault.message, () => ids.fresh('inc'), moment(clock));
    if (opened !== null) this.#emit(eventOf('opened', opened, opened.openedAt));
  }

  /** Ends a store outage. Only a successful write proves that the store has recovered. */
  async #recovers(): Promise<void> {
    const { open } = this.#outage;
    const now = moment(this.#ports.clock);
    if (open !== null) {
      await this.#records.commit(
        [],
        [historyOf('incident.opened', open, open.openedAt), historyOf('incident.closed', open, now)],
      );
      this.#emit(eventOf('closed', open, now));
    }
    this.#outage.over();
  }

  /** Persists each change that has outlasted its debounce delay, and schedules another pass for the rest. */
  async #settle(): Promise<void> {
    await this.#settleAll();
    for (const [key, kept] of this.#open) {
      const pauseMs = this.#flaps(kept.record)?.longestPauseMs ?? 0;
      if (pauseMs > (kept.longestPauseMs ?? 0)) await this.#records.noteFlapping(key, kept, pauseMs);
    }
    if (this.#outage.begun) await this.#recovers();
  }

  async #settleAll(): Promise<void> {
    const nowMs = this.#ports.clock.monotonicMs();
    for (const [key, { atMs, at }] of this.#since) {
      const target = key.slice(0, key.indexOf(':'));
      const code = key.slice(key.indexOf(':') + 1) as IncidentCode;
      const detail = this.#reported(target).get(code);
      const kept = this.#open.get(key);
      if ((detail === undefined) === (kept === undefined)) {
        this.#since.delete(key);
        continue;
      }
      const isExplained = this.#isExplained(target, code);
      // Move the start time forward: this cause's own incident begins only once no other incident explains it.
      if (isExplained) this.#since.set(key, { atMs, at: moment(this.#ports.clock) });
      const afterMs = kept === undefined ? OPEN_AFTER_MS : (this.#flaps(kept.record)?.calmMs ?? CLOSE_AFTER_MS);
      const restMs = isExplained ? AGAIN_MS : atMs + afterMs - nowMs;
      if (restMs > 0) {
        this.#wakeIn(restMs);
        continue;
      }
      if (detail !== undefined) await this.#opens(key, { target, code, detail, at });
      else if (kept !== undefined) await this.#closes(key, kept, atMs);
      this.#since.delete(key);
      // The cause may have ended or returned during the write.
      this.#compare(target, code);
    }
  }

  async #opens(
    key: string,
    { target, code, detail, at }: { target: string; code: IncidentCode; detail: string; at: Moment },
  ): Promise<void> {
    const id = this.#ports.ids.fresh('inc');
    const record: IncidentRecord = { id, target, code, detail, openedAt: at, told: false };
    const now = moment(this.#ports.clock);
    await this.#records.add(key, record, now);
    this.#flapping.opened(key, at.monotonicMs);
    this.#emit(eventOf('opened', record, now));
  }

  /** Persists the closing before publishing it. */
  async #closes(key: string, opened: StoredIncident, endedAtMs: number): Promise<void> {
    const { record } = opened;
    const detail = this.#ports.watch?.correctionOf?.(record.target, record.code) ?? record.detail;
    const kept = { ...opened, record: { ...record, detail } };
    const closedAt = moment(this.#ports.clock);
    await this.#records.close(key, kept, closedAt, this.#keepsEnds());
    this.#endedAtMs.set(key, endedAtMs);
    this.#flapping.closed(key, endedAtMs);
    this.#emit(eventOf('closed', kept.record, closedAt));
    await this.#records.trimClosed();
  }
}
