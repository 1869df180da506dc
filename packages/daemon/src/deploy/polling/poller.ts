import type { DeepReadonly, TargetStatus } from '@idunn/client';
import type { Binding } from '@idunn/config';
import { type Clock, type Outcome, RoundLoop, refusal, refused, type Timers } from '@idunn/kernel';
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
  readonly loop: RoundLoop;
  status: PollStatus;
  failures: number;
  /** A poll waits for its lane. It has not read the origin yet, so news needs no further poll. */
  isQueued: boolean;
}

/** Polls the targets whose bindings have `source.poll`. Without any it has no timer. */
export class Poller {
  readonly #deps: PollerDeps;
  readonly #watched = new Map<string, Watched>();
  readonly #inLane = createLanes();
  readonly #stop = new AbortController();

  constructor(deps: PollerDeps) {
    this.#deps = deps;
  }

  statusOf(target: string): PollStatus | undefined {
    return this.#watched.get(target)?.status;
  }

  /** Polls a target at once, or after the poll that is under way, if its binding asks for polling. */
  look(target: string): void {
    if (this.#stop.signal.aborted) return;
    const watched = this.#watched.get(target) ?? this.#watch(target);
    if (watched?.isQueued === false) watched.loop.runIn(0);
  }

  async stop(): Promise<void> {
    this.#stop.abort();
    await Promise.all([...this.#watched.values()].map(({ loop }) => loop.stop()));
  }

  #watch(target: string): Watched | undefined {
    const source = this.#deps.known(target)?.source;
    if (source?.poll === undefined) return undefined;
    const lane = `${this.#watched.size % LANES}`;
    const watched: Watched = {
      loop: new RoundLoop(this.#deps.timers, () => {
        watched.isQueued = true;
        return this.#inLane(lane, () => this.#poll(target, watched));
      }),
      status: { ref: nameOf(source), everyMs: source.poll, state: 'starting', head: null, checkedAt: null },
      failures: 0,
      isQueued: false,
    };
    this.#watched.set(target, watched);
    return watched;
  }

  /** Polls once, and returns the delay before the next poll. */
  async #poll(target: string, watched: Watched): Promise<number | null> {
    if (this.#stop.signal.aborted) return null;
    watched.isQueued = false;
    const polled = await this.#attempt(target, watched).catch((fault: unknown) =>
      refused(refusal('daemon-failed', String(fault))),
    );
    if (polled === null) {
      this.#watched.delete(target);
      void watched.loop.stop();
      return null;
    }
    const { refusal: _, skipped: _skipped, ...status } = watched.status;
    const checkedAt = new Date(this.#deps.clock.wallMs()).toISOString();
    if (!polled.ok && watched.failures === 0) this.#deps.log(target, polled.refusal.reason);
    watched.failures = polled.ok ? 0 : watched.failures + 1;
    if (!polled.ok) watched.status = { ...status, state: 'failing', checkedAt, refusal: polled.refusal };
    else if (typeof polled.value === 'string') watched.status = { ...status, state: polled.value };
    else watched.status = { ...status, state: 'watching', ...polled.value, checkedAt };
    const longestMs = watched.status.state === 'busy' ? BUSY_RETRY_MS : Math.max(status.everyMs, BACK_OFF_LIMIT_MS);
    return Math.min(status.everyMs * 2 ** watched.failures, longestMs);
  }

  /** Returns `null` if the binding no longer asks for polling. */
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
