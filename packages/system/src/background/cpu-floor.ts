import type { CpuWaitMeter } from '@idunn/kernel/helper';

/**
 * How long background work waits before its priority rises. During a shorter peak, the services keep their full
 * priority.
 */
const PATIENCE_MS = 10_000;
const WINDOW_MS = 1_000;
/** The least and the most that background work should get of the CPU time that it wants on one core. */
const SHARE = { least: 1 / 4, most: 1 / 2 } as const;
/** Three steps of `nice` double or halve a weight. */
const NICE_STEP = 3;

type CpuTimes = Pick<CpuWaitMeter, 'usedMs' | 'waitedMs'>;

/** Chooses the `nice` at which work gets a quarter of a core. It never ranks the work above a service. */
export class CpuFloor {
  nice: number;
  readonly #usualNice: number;
  #before: CpuTimes = { usedMs: 0, waitedMs: 0 };

  constructor(usualNice: number) {
    this.nice = usualNice;
    this.#usualNice = usualNice;
  }

  /** Takes the work's totals. Decides once for each second of CPU that the work has wanted. */
  adjust({ usedMs, waitedMs }: CpuTimes): void {
    const gotMs = usedMs - this.#before.usedMs;
    const wantedMs = gotMs + waitedMs - this.#before.waitedMs;
    if (wantedMs < WINDOW_MS) return;
    this.#before = { usedMs, waitedMs };
    const share = gotMs / wantedMs;
    if (share > SHARE.most) this.nice = Math.min(this.#usualNice, this.nice + NICE_STEP);
    if (share < SHARE.least && waitedMs >= PATIENCE_MS) this.nice = Math.max(0, this.nice - NICE_STEP);
  }
}
