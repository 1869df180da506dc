import { isDeepStrictEqual } from 'node:util';
import { type Clock, Loop, messageOf, type Timers } from '@idunn/kernel';
import type { BlobBucket, Following, FollowPace } from '@idunn/region';
import type { StorePlace } from '../copies/store-copier.ts';
import type { Digests } from './digests.ts';
import { filesOf, type ListEntry, Lists } from './lists.ts';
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

/** The file list that a private tree matches. */
export interface Mirrored {
  readonly position: number;
  readonly files: number;
  readonly bytes: number;
  /** Kept only during a move, so that requests do not wait for another scan. */
  readonly entries?: readonly ListEntry[];
}

export function mirrored(position: number, entries: readonly ListEntry[]): Mirrored {
  const files = filesOf(entries);
  return { position, files: files.length, bytes: files.reduce((sum, { size }) => sum + size, 0) };
}

/** Keeps a private tree up to date with the newest file list of a stamp. */
export class FileFollower {
  readonly stamp: number;
  readonly #ports: FollowerPorts;
  readonly #store: StorePlace;
  readonly #loop: Loop;
  #pace: FollowPace;
  /** The list that the tree now matches. `null` until the first update has ended, and after an update has failed. */
  #held: Mirrored | null = null;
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

  follows({ owner }: StorePlace, stamp: number): boolean {
    return stamp === this.stamp && isDeepStrictEqual(owner, this.#store.owner);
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
   * Stops the follower, and returns the list that the tree matches. A step that only applies changes may finish until
   * `signal` aborts, because the whole tree would have to be scanned after an interruption.
   */
  async handOver(signal: AbortSignal): Promise<Mirrored | null> {
    await this.#loop.end(this.#held?.entries && signal);
    return this.#held;
  }

  /**
   * Whether the last update was made at the current pace. If not, the tree is updated again. A move thus begins with
   * one scan, in case somebody has changed the tree since its last update.
   */
  get #isFitForPace(): boolean {
    return (this.#pace === 'close') === (this.#held?.entries !== undefined);
  }

  /**
   * Judges from a step's duration whether the copy has caught up. Files written during a long step are still to be
   * fetched, and during a move requests would wait for them. With many files no step is short, so the copy also counts
   * as caught up once two steps take about equally long.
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
      if (newest !== null && (newest !== this.#held?.position || !this.#isFitForPace)) {
        const { entries } = await lists.read(newest, signal);
        await mirror({ bucket, digests, signal }, this.#store, entries, this.#held?.entries).catch((error) => {
          this.#held = null;
          throw error;
        });
        this.#held = { ...mirrored(newest, entries), ...(this.#pace === 'close' && { entries }) };
      }
      const isCurrent = this.#hasCaughtUp(clock.monotonicMs() - beganMs) && newest !== null && this.#isFitForPace;
      [this.#currentMs, this.#problem] = [isCurrent ? clock.monotonicMs() : null, null];
    } catch (error) {
      this.#problem = messageOf(error);
    }
    if (!signal.aborted && JSON.stringify(this.following()) !== before) tell();
    return this.#problem === null ? LOOK_EVERY_MS[this.#pace] : RETRY_MS;
  }
}
