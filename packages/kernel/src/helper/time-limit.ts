import type { Clock, Timers } from '../clock.ts';
import { backgroundWork } from './background.ts';
import { CpuWaitMeter, sampleCpu } from './cpu-wait.ts';

/** However long work waits, it ends at this multiple of its time limit. */
export const MOST_LIMIT_FACTOR = 10;
/** Samples are infrequent, because the helper is as short of CPU as the programs that it watches. */
const SAMPLE_MS = 1_000;

/** Timers for time limits. They stand still while `waitedMs` grows. */
export const withoutWaiting = (timers: Timers, waitedMs: () => number): Timers => ({
  after(limitMs, fire) {
    const beforeMs = waitedMs();
    let addedMs = 0;
    const extendOrFire = (): void => {
      const moreMs = Math.floor(Math.min(waitedMs() - beforeMs, (MOST_LIMIT_FACTOR - 1) * limitMs) - addedMs);
      if (moreMs <= 0) return fire();
      addedMs += moreMs;
      cancel = timers.after(moreMs, extendOrFire);
    };
    let cancel = timers.after(limitMs, extendOrFire);
    return () => cancel();
  },
});

/** Timers that stand still while the caller's background work waits. Outside such work they are ordinary timers. */
export function workTimers(timers: Timers): Timers {
  const work = backgroundWork.getStore();
  return work === undefined ? timers : withoutWaiting(timers, () => work.waitedMs());
}

/**
 * For a helper in a sandbox, which cannot ask the daemon: samples processes until the helper exits. The result tells
 * how long they have waited for CPU.
 */
export function watchCpuWait(time: Timers & Pick<Clock, 'monotonicMs'>, pids: () => readonly number[]): () => number {
  const meter = new CpuWaitMeter();
  const sampleLater = (fromMs: number): void =>
    void time.after(SAMPLE_MS, () => {
      const nowMs = time.monotonicMs();
      meter.add(sampleCpu(pids()), nowMs - fromMs);
      sampleLater(nowMs);
    });
  sampleLater(time.monotonicMs());
  return () => meter.waitedMs;
}
