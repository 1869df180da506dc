import { moment, StoreFault } from '@idunn/kernel';
import type { IncidentCode } from '../../model/incident-code.ts';
import type { StandingStop, StopName } from '../../ports/freeze-port.ts';
import type { StopSeen } from '../../records/stop-seen.ts';
import { stopChange } from '../../stops/change.ts';
import { unreadableStop } from '../../stops/port.ts';
import { type StopKind, WHOLE_FLEET } from '../../stops/record.ts';
import type { EngineCore } from '../core.ts';
import { put, type Versioned } from '../journal.ts';

/** Debounce delay. Groups files that change together, and lets an in-place edit finish. */
const SETTLE_MS = 100;
/** Interval of the fallback poll, which finds changes that the file watch missed. */
const SWEEP_MS = 60_000;

const UNREADABLE = { freeze: 'stop-unreadable', hold: 'hold-unreadable' } as const satisfies Record<
  StopKind,
  IncidentCode
>;
const idOf = ({ kind, target, steward }: StopName): string => `${kind}:${target}:${steward ?? ''}`;

/**
 * Records in the history every freeze and hold that was engaged or cleared, by any writer, even while no daemon ran. No
 * decision depends on this: each step reads the freeze or hold from its file (I8).
 */
export class StopWatch {
  readonly #core: EngineCore;
  /** Called with the target whose freezes or holds changed, or with `WHOLE_FLEET`. */
  readonly #changed: (target: string) => void;
  /** The freezes and holds as recorded, or `null` if they must be reloaded. */
  #seen: Map<string, Versioned<StopSeen>> | null = null;
  /** The requester of each removal that deletes a freeze or hold file, kept until the deletion is recorded. */
  readonly #removers = new Map<string, string>();
  #reported: ReadonlySet<string> = new Set();
  #cancelTimer: (() => void) | null = null;
  #unwatch: (() => void) | null = null;
  #looking: Promise<void> = Promise.resolve();
  #dueMs = Number.POSITIVE_INFINITY;

  constructor(core: EngineCore, changed: (target: string) => void) {
    this.#core = core;
    this.#changed = changed;
  }

  start(): void {
    const { freeze } = this.#core.ports;
    if (freeze.standing === undefined) return;
    this.#unwatch = freeze.watch?.(() => this.#lookIn(SETTLE_MS)) ?? null;
    this.#lookIn(0);
  }

  async stop(): Promise<void> {
    this.#unwatch?.();
    this.#cancelTimer?.();
    await this.#looking;
  }

  /** Called before a removal deletes the fleet's own freezes and holds on this target. */
  removing(target: string, actor: string): void {
    for (const [id, { value }] of this.#seen ?? []) {
      if (value.target === target && value.steward === null) this.#removers.set(id, actor);
    }
  }

  #lookIn(delayMs: number): void {
    const { clock, timers } = this.#core.ports;
    const dueMs = clock.monotonicMs() + delayMs;
    if (this.#core.stopped || dueMs >= this.#dueMs) return;
    this.#cancelTimer?.();
    this.#dueMs = dueMs;
    this.#cancelTimer = timers.after(delayMs, () => {
      this.#dueMs = Number.POSITIVE_INFINITY;
      this.#cancelTimer = null;
      this.#looking = this.#look(this.#looking);
    });
  }

  async #look(before: Promise<void>): Promise<void> {
    await before;
    if (this.#core.stopped) return;
    try {
      this.#seen ??= new Map((await this.#core.journal.all('stop')).map((stored) => [idOf(stored.value), stored]));
      const known = [...this.#seen.values()].map(({ value }) => value);
      const stops = (await this.#core.ports.freeze.standing?.(known)) ?? [];
      this.#report(stops);
      for (const stop of stops) await this.#record(this.#seen, stop);
    } catch (fault) {
      this.#seen = null;
      this.#core.fault(fault, 'stops');
      // If a commit succeeded but its reply was lost, the next scan sees no change. Wake all targets so that they check
      // for themselves.
      this.#changed(WHOLE_FLEET);
    }
    this.#lookIn(SWEEP_MS);
  }

  /** Writes the observed state and its history entry in one compare-and-swap. */
  async #record(seen: Map<string, Versioned<StopSeen>>, stop: StandingStop): Promise<void> {
    const id = idOf(stop);
    const stored = seen.get(id);
    const change = stopChange(stored?.value ?? null, stop, moment(this.#core.ports.clock), this.#removers.get(id));
    if (change === null) return;
    const mutation = put('stop', id, change.seen, stored?.generation ?? 'absent');
    const result = await this.#core.journal.commit([mutation], [change.entry]);
    if (result.kind !== 'committed') throw new StoreFault('store-write-failed', `the stop ${id}: ${result.kind}`);
    this.#removers.delete(id);
    if (change.seen === null) seen.delete(id);
    else seen.set(id, { value: change.seen, generation: result.generations[0] ?? 0 });
    this.#changed(stop.target);
  }

  /** Reports unreadable freezes and holds. They count as engaged until an operator fixes them. */
  #report(stops: readonly StandingStop[]): void {
    const byTarget = Map.groupBy(stops, (stop) => stop.target);
    for (const target of new Set([...this.#reported, ...byTarget.keys()])) {
      const causes = new Map<IncidentCode, string>();
      for (const { kind, stop, clearedBy } of byTarget.get(target) ?? []) {
        if (stop.kind !== 'unknown') continue;
        const others = causes.get(UNREADABLE[kind]);
        const detail = unreadableStop(stop.because, clearedBy);
        causes.set(UNREADABLE[kind], others === undefined ? detail : `${others}; and ${detail}`);
      }
      this.#core.incidents.report(target, causes, 'stops');
    }
    this.#reported = new Set(byTarget.keys());
  }
}
