import type { DeepReadonly, TargetStatus } from '@idunn/client';
import type { Binding } from '@idunn/config';
import { type Clock, type Outcome, refusal, refused, type Timers } from '@idunn/kernel';
import { createLanes } from '@idunn/release';
import type { Polled } from './poll-once.ts';

/** After each failure the wait doubles, up to this or the binding's own time. */
export const BACK_OFF_LIMIT_MS = 15 * 60_000;
/** A fetch locks the target's Git cache, so a deployment would wait for it. */
const FETCH_LIMIT_MS = 60_000;
/** A command may still be clearing up after its outcome, and no event tells when it has finished. */
export const BUSY_RETRY_MS = 2_000;
/** How many targets are polled at once. */
const LANES = 4;

export type PollStatus = DeepReadonly<NonNullable<TargetStatus['poll']>>;

export interface PollerDeps {
  /** The binding as last read. */
  known(target: string): Binding | undefined;
  /** Rereads the binding. `null` if there is none, and a refusal if it is invalid. */
  read(target: string): Promise<Outcome<Binding | null>>;
  poll(binding: Binding, signal: AbortSignal): Promise<Outcome<Polled>>;
  readonly clock: Pick<Clock, 'wallMs'>;
  readonly timers: Timers;
  log(target: string, text: string): void;
}

interface Watched {
  readonly lane: string;
  status: PollStatus;
  failures: number;
  /** `look` was called during a poll, which may have read the origin before the news. */
  isDue?: boolean;
  /** `null` while a poll is under way. */
  withdraw: (() => void) | null;
}

/** Polls the targets whose bindings have `source.poll`. Without any it has no timer. */
export class Poller {
  readonly #deps: PollerDeps;
  readonly #watched = new Map<string, Watched>();
  readonly #inLane = createLanes();
  readonly #stop = new AbortController();
  readonly #running = new Set<Promise<void>>();

  constructor(deps: PollerDeps) {
    this.#deps = deps;
  }

  statusOf(target: string): PollStatus | undefined {
    return this.#watched.get(target)?.status;
  }

  /** Polls a target at once, or after the poll that is under way, if its binding asks for polling. */
  look(target: string): void {
    const source = this.#deps.known(target)?.source;
    const known = this.#watched.get(target);
    if (known === undefined && source?.poll !== undefined) {
      const ref = nameOf(source);
      const status = { ref, everyMs: source.poll, state: 'starting', head: null, checkedAt: null } as const;
      this.#watched.set(target, { lane: `${this.#watched.size % LANES}`, status, failures: 0, withdraw: () => {} });
    }
    const watched = this.#watched.get(target);
    if (watched?.withdraw === null) watched.isDue = true;
    else if (watched !== undefined) this.#pollIn(0, target, watched);
  }

  async stop(): Promise<void> {
    this.#stop.abort();
    for (const { withdraw } of this.#watched.values()) withdraw?.();
    await Promise.all(this.#running);
  }

  #pollIn(delayMs: number, target: string, watched: Watched): void {
    watched.withdraw?.();
    if (this.#stop.signal.aborted) return;
    watched.withdraw = this.#deps.timers.after(delayMs, () => {
      watched.withdraw = null;
      const running = this.#inLane(watched.lane, () => this.#poll(target, watched));
      this.#running.add(running);
      void running.then(() => this.#running.delete(running));
    });
  }

  async #poll(target: string, watched: Watched): Promise<void> {
    if (this.#stop.signal.aborted) return;
    watched.isDue = false;
    const polled = await this.#attempt(target, watched).catch((fault: unknown) =>
      refused(refusal('daemon-failed', String(fault))),
    );
    if (polled === null) return void this.#watched.delete(target);
    const { refusal: _, ...status } = watched.status;
    const checkedAt = new Date(this.#deps.clock.wallMs()).toISOString();
    if (!polled.ok && watched.failures === 0) this.#deps.log(target, polled.refusal.reason);
    watched.failures = polled.ok ? 0 : watched.failures + 1;
    if (!polled.ok) watched.status = { ...status, state: 'failing', checkedAt, refusal: polled.refusal };
    else if (typeof polled.value === 'string') watched.status = { ...status, state: polled.value };
    else watched.status = { ...status, state: 'watching', head: polled.value.head, checkedAt };
    const longestMs = watched.status.state === 'busy' ? BUSY_RETRY_MS : Math.max(status.everyMs, BACK_OFF_LIMIT_MS);
    this.#pollIn(watched.isDue ? 0 : Math.min(status.everyMs * 2 ** watched.failures, longestMs), target, watched);
  }

  /** `null`: the binding asks for no polling any more. */
  async #attempt(target: string, watched: Watched): Promise<Outcome<Polled> | null> {
    const read = await this.#deps.read(target);
    if (!read.ok) return read;
    const binding = read.value;
    if (binding?.source.poll === undefined) return null;
    watched.status = { ...watched.status, ref: nameOf(binding.source), everyMs: binding.source.poll };
    const late = new AbortController();
    const withdraw = this.#deps.timers.after(FETCH_LIMIT_MS, () => late.abort());
    const polled = await this.#deps.poll(binding, AbortSignal.any([late.signal, this.#stop.signal])).finally(withdraw);
    if (polled.ok || !late.signal.aborted) return polled;
    return refused(
      refusal('source-unreachable', `${binding.source.image ?? binding.source.origin} did not answer within a minute.`),
    );
  }
}

const nameOf = ({ image, ref }: Binding['source']): string => image ?? ref;
