import { type Clock, Loop, messageOf, type Timers } from '@idunn/kernel';
import type { Following, FollowPace } from '@idunn/region';
import type { BucketSeries } from './bucket-series.ts';
import type { BlockReceiver } from './receiver.ts';

const LOOK_EVERY_MS: Readonly<Record<FollowPace, number>> = { warm: 5_000, close: 100 };
const RETRY_MS = 5_000;
/** An attempt may download much before it fails, so a warm copy tries less and less often. */
const LONGEST_RETRY_MS: Readonly<Record<FollowPace, number>> = { warm: 60_000, close: RETRY_MS };
/** The list after the tree's may have been deleted, so the follower lists them all this often. */
const LIST_EVERY_MS = 3_600_000;
/** A copy that takes longer than this to catch up is not current meanwhile. */
const BEHIND_MS: Readonly<Record<FollowPace, number>> = { warm: 60_000, close: 5_000 };
/** A follower that is more lists behind than this lists them all. */
const PROBES = 3;

export interface BlockFollowerPorts {
  readonly clock: Clock;
  readonly timers: Timers;
  /** Reports that the result of `following` has changed. */
  readonly tell: () => void;
}

/** Keeps a private tree up to date with the newest list of a stamp. */
export class BlockFollower {
  readonly remote: BucketSeries;
  readonly #ports: BlockFollowerPorts;
  readonly #receiver: BlockReceiver;
  readonly #loop: Loop;
  #pace: FollowPace;
  /** When the last step began that has left the tree at the newest list. */
  #currentMs = Number.NEGATIVE_INFINITY;
  #problem: string | null = null;
  #failures = 0;
  #listedMs = Number.NEGATIVE_INFINITY;
  /** The last state that was reported, as JSON. */
  #told = '';

  constructor(ports: BlockFollowerPorts, remote: BucketSeries, receiver: BlockReceiver, pace: FollowPace) {
    this.remote = remote;
    this.#ports = ports;
    this.#receiver = receiver;
    this.#pace = pace;
    this.#loop = new Loop(ports, (signal) => this.#step(signal));
    this.#loop.within(0);
  }

  setPace(pace: FollowPace): void {
    if (pace === this.#pace) return;
    this.#pace = pace;
    if (pace === 'close') this.#currentMs = Number.NEGATIVE_INFINITY;
    this.#loop.within(0);
  }

  following(): Following {
    const [pace, problem] = [this.#pace, this.#problem];
    const isCurrent = problem === null && this.#ports.clock.monotonicMs() - this.#currentMs <= BEHIND_MS[pace];
    return { stamp: this.remote.stamp, pace, state: isCurrent ? 'current' : 'fetching', problem };
  }

  /** A running step may go on until `signal` aborts. */
  end(signal?: AbortSignal): Promise<void> {
    return this.#loop.end(signal);
  }

  async #step(signal: AbortSignal): Promise<number> {
    const beganMs = this.#ports.clock.monotonicMs();
    const before = JSON.stringify(this.following());
    try {
      const newest = await this.#newest(signal);
      if (newest !== null) {
        if (newest !== this.#receiver.positionIn(this.remote))
          await this.#receiver.reach(this.remote, newest, signal, this.#pace === 'warm');
        this.#currentMs = beganMs;
      }
      [this.#problem, this.#failures] = [null, 0];
    } catch (error) {
      this.#problem = messageOf(error);
    }
    const after = JSON.stringify(this.following());
    if (!signal.aborted && (after !== before || after !== this.#told)) this.#ports.tell();
    this.#told = after;
    if (this.#problem === null) return LOOK_EVERY_MS[this.#pace];
    return Math.min(RETRY_MS * 2 ** this.#failures++, LONGEST_RETRY_MS[this.#pace]);
  }

  /** Asks for the next list by its name, because a week has 10,000 of them. */
  async #newest(signal: AbortSignal): Promise<number | null> {
    const held = this.#receiver.positionIn(this.remote);
    const nowMs = this.#ports.clock.monotonicMs();
    if (held !== null && nowMs - this.#listedMs < LIST_EVERY_MS)
      for (let position = held; position <= held + PROBES; position++)
        if ((await this.remote.findHeader(position + 1, signal)) === null) return position;
    this.#listedMs = nowMs;
    return this.remote.newest();
  }
}
