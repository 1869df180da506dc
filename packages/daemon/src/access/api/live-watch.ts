import { EventEmitter, once } from 'node:events';
import type { DeepReadonly, FleetAnswer, LiveMessage } from '@idunn/client';
import { type Outcome, pause } from '@idunn/kernel';
import type { ApiParts } from './deps.ts';
import { LiveCopy } from './live-copy.ts';
import { readFleetStatus, readTargets } from './status.ts';

/** The polling interval for changes without an event, such as a freeze. A poll's cost is independent of fleet size. */
const TURN_MS = 500;
const TARGETS_IN_A_TURN = 50;
/** A handover emits a burst of events. Waiting this long lets one read cover them without slowing the handover. */
const GATHER_MS = 25;
const BEAT_MS = 2_000;

export interface LiveStep {
  readonly messages: readonly DeepReadonly<LiveMessage>[];
  readonly version: number;
}

/** Keeps one copy of the status current for all readers, and reads nothing while there is none. */
export class LiveWatch {
  readonly #parts: ApiParts;
  readonly #copy = new LiveCopy();
  /** Emits `read` or `error` after each read. A hung read emits nothing, so clients notice the silence. */
  readonly #readings = new EventEmitter().setMaxListeners(0);
  readonly #touched = new Set<string>();
  #readers = 0;
  #running = false;
  #wake = new AbortController();

  constructor(parts: ApiParts) {
    this.#parts = parts;
  }

  /** Marks a target, or all targets if `null`, to be read next. */
  touch(target: string | null): void {
    if (!this.#running) return;
    for (const one of target === null ? this.#copy.targets() : [{ target }]) this.#touched.add(one.target);
    this.#wake.abort();
  }

  /** The state of a machine has changed: the list of machines is read next, with the targets on them. */
  touchMachines(): void {
    if (!this.#running) return;
    for (const { target, machine } of this.#copy.targets()) if (machine !== undefined) this.#touched.add(target);
    this.#wake.abort();
  }

  /** Throws when `signal` aborts, or when the status cannot be read. */
  async *follow(known: number | null, signal: AbortSignal): AsyncGenerator<LiveStep> {
    const { clock } = this.#parts;
    let toldAtMs = 0;
    let lastSent: number | null = null;
    this.#readers += 1;
    this.#wake.abort();
    try {
      for (;;) {
        if (!this.#running) void this.#run();
        if (lastSent === null || lastSent === this.#copy.version) await once(this.#readings, 'read', { signal });
        const { version } = this.#copy;
        if (version === lastSent && clock.monotonicMs() - toldAtMs < BEAT_MS) continue;
        const messages = this.#copy.since(lastSent ?? known, new Date(clock.wallMs()).toISOString());
        lastSent = version;
        toldAtMs = clock.monotonicMs();
        yield { messages, version };
      }
    } finally {
      this.#readers -= 1;
    }
  }

  /** The full status, as last read. */
  whole(): LiveStep {
    const at = new Date(this.#parts.clock.wallMs()).toISOString();
    return { messages: this.#copy.since(null, at), version: this.#copy.version };
  }

  async #run(): Promise<void> {
    this.#running = true;
    try {
      while (this.#readers > 0) await this.#keepCurrent();
    } catch (fault) {
      if (this.#readings.listenerCount('error') > 0) this.#readings.emit('error', fault);
    }
    this.#running = false;
  }

  async #keepCurrent(): Promise<void> {
    const { clock, timers } = this.#parts;
    let bound = await this.#parts.fleet();
    this.#copy.setTargets(this.#names(bound), await readTargets(this.#parts));
    let round: string[] = [];
    let turnAtMs = clock.monotonicMs() + TURN_MS;
    do {
      this.#copy.setFleet(await readFleetStatus(this.#parts, bound, this.#copy.targets()));
      this.#wake = new AbortController();
      this.#readings.emit('read');
      if (this.#touched.size === 0) await pause(timers, turnAtMs - clock.monotonicMs(), this.#wake.signal);
      await pause(timers, GATHER_MS);
      const due = [...this.#touched];
      this.#touched.clear();
      if (clock.monotonicMs() >= turnAtMs) {
        turnAtMs = clock.monotonicMs() + TURN_MS;
        if (round.length === 0) {
          bound = await this.#parts.fleet();
          round = this.#names(bound);
        }
        const deploying = this.#copy.targets().filter(({ transaction }) => transaction !== null);
        due.push(
          ...round.splice(0, TARGETS_IN_A_TURN),
          ...deploying.slice(0, TARGETS_IN_A_TURN).map((one) => one.target),
        );
      }
      const asked = [...new Set(due)];
      this.#copy.setTargets(asked, await readTargets(this.#parts, asked));
    } while (this.#readers > 0);
  }

  #names(bound: Outcome<FleetAnswer>): string[] {
    const known = this.#copy.targets().map(({ target }) => target);
    return [...new Set([...(bound.ok ? bound.value.targets : []), ...known])];
  }
}
