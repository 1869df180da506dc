import { type Clock, Loop, messageOf, type Timers } from '@idunn/kernel';
import type { BlobBucket, Following, FollowPace } from '@idunn/region';
import type { StorePlace } from '../copies/store-copier.ts';
import type { Digests } from './digests.ts';
import { Lists } from './lists.ts';
import { mirror } from './mirror.ts';

const LOOK_EVERY_MS: Readonly<Record<FollowPace, number>> = { warm: 5_000, close: 250 };
const RETRY_MS = 5_000;
/** A copy that takes longer than this to catch up is not current meanwhile. */
const BEHIND_MS: Readonly<Record<FollowPace, number>> = { warm: 30_000, close: 1_000 };

export interface FollowerPorts {
  readonly bucket: BlobBucket;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly digests: Digests;
  readonly tell: () => void;
}

/** Keeps a private tree up to date with the newest file list of a stamp. */
export class FileFollower {
  readonly stamp: number;
  /** The position of the list that the tree matches, or `null` while the tree is being updated. */
  position: number | null = null;
  readonly #ports: FollowerPorts;
  readonly #store: StorePlace;
  readonly #loop: Loop;
  #pace: FollowPace;
  /** When the tree last held the newest file list that was seen. */
  #currentMs: number | null = null;
  #problem: string | null = null;
  #lastStepMs = 0;

  constructor(ports: FollowerPorts, store: StorePlace, stamp: number, pace: FollowPace) {
    this.stamp = stamp;
    this.#ports = ports;
    this.#store = store;
    this.#pace = pace;
    this.#loop = new Loop(ports, (signal) => this.#step(signal));
    this.#loop.within(0);
  }

  setPace(pace: FollowPace): void {
    if (pace === this.#pace) return;
    [this.#pace, this.#currentMs] = [pace, pace === 'close' ? null : this.#currentMs];
    this.#loop.within(0);
  }

  following(): Following {
    const sinceMs = this.#ports.clock.monotonicMs() - (this.#currentMs ?? Number.NEGATIVE_INFINITY);
    const isCurrent = this.#problem === null && sinceMs <= BEHIND_MS[this.#pace] + LOOK_EVERY_MS[this.#pace];
    return { stamp: this.stamp, pace: this.#pace, state: isCurrent ? 'current' : 'fetching', problem: this.#problem };
  }

  end(): Promise<void> {
    return this.#loop.end();
  }

  /**
   * What was written during a long step is still to be fetched, and in a move requests would wait for that. With many
   * files no step is short, so the copy has also caught up once its steps take about equally long.
   */
  #hasCaughtUp(tookMs: number): boolean {
    const lastMs = this.#lastStepMs;
    this.#lastStepMs = tookMs;
    return tookMs <= BEHIND_MS[this.#pace] || (tookMs > lastMs / 2 && tookMs < 2 * lastMs);
  }

  async #step(signal: AbortSignal): Promise<number> {
    const { bucket, clock, digests, tell } = this.#ports;
    const before = JSON.stringify(this.following());
    const beganMs = clock.monotonicMs();
    try {
      const lists = new Lists(bucket, this.#store, this.stamp);
      const newest = await lists.newest();
      if (newest !== null && newest !== this.position) {
        const { entries } = await lists.read(newest, signal);
        this.position = null;
        await mirror({ bucket, digests, signal }, this.#store.work, entries);
        this.position = newest;
      }
      const isCurrent = this.#hasCaughtUp(clock.monotonicMs() - beganMs) && newest !== null;
      [this.#currentMs, this.#problem] = [isCurrent ? clock.monotonicMs() : null, null];
    } catch (error) {
      this.#problem = messageOf(error);
    }
    if (!signal.aborted && JSON.stringify(this.following()) !== before) tell();
    return this.#problem === null ? LOOK_EVERY_MS[this.#pace] : RETRY_MS;
  }
}
