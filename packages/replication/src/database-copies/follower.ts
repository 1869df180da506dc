import { messageOf, pause } from '@idunn/kernel';
import type { Following, FollowPace } from '@idunn/region';
import type { Deps } from './deps.ts';
import type { FollowedDatabase } from './followed.ts';

/**
 * Per pace: how often to request the next piece, how often to list all pieces, and the maximum age of the last poll for
 * a copy to count as current.
 */
const PACES = {
  warm: { everyMs: 5_000, listMs: 60_000, behindMs: 30_000 },
  close: { everyMs: 50, listMs: 2_000, behindMs: 1_000 },
} as const;
const RETRY_MS = 1_000;

/** Keeps a followed copy up to date with the bucket, at one pace. */
export class Follower {
  readonly copy: FollowedDatabase;
  readonly pace: FollowPace;
  readonly #deps: Deps;
  readonly #service: string;
  readonly #ending = new AbortController();
  readonly #loop: Promise<void>;
  /** The start time of the last poll that left the copy up to date. */
  #currentMs = Number.NEGATIVE_INFINITY;
  #problem: string | null = null;

  constructor(deps: Deps, service: string, copy: FollowedDatabase, pace: FollowPace) {
    this.#deps = deps;
    this.#service = service;
    this.copy = copy;
    this.pace = pace;
    this.#loop = this.#run();
  }

  get following(): Following {
    const isCurrent = this.#deps.clock.monotonicMs() - this.#currentMs <= PACES[this.pace].behindMs;
    const state = isCurrent ? 'current' : 'fetching';
    return { stamp: this.copy.stamp, pace: this.pace, state, problem: this.#problem };
  }

  end(): Promise<void> {
    this.#ending.abort();
    return this.#loop;
  }

  async #run(): Promise<void> {
    const { clock, timers } = this.#deps;
    const { everyMs, listMs } = PACES[this.pace];
    const { signal } = this.#ending;
    let listedMs = Number.NEGATIVE_INFINITY;
    while (!signal.aborted) {
      const beganMs = clock.monotonicMs();
      const before = this.following;
      const lists = beganMs - listedMs >= listMs;
      let isThere = false;
      try {
        isThere = await this.copy.catchUp(lists, signal);
        if (lists) listedMs = beganMs;
        if (isThere && this.pace === 'close' && !this.copy.isChecked) await this.copy.check(signal);
        if (isThere) this.#currentMs = beganMs;
        this.#problem = null;
      } catch (error) {
        isThere = false;
        this.#problem = messageOf(error);
      }
      const { state, problem } = this.following;
      if (!signal.aborted && (state !== before.state || problem !== before.problem)) this.#deps.changed(this.#service);
      await pause(timers, isThere ? everyMs : Math.max(everyMs, this.#problem === null ? 0 : RETRY_MS), signal);
    }
  }
}
