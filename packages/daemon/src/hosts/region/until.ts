import { type Clock, pause, type Timers } from '@idunn/kernel';

const LOOK_MS = 50;

/** Waits until something holds, but for `limitMs` at most. */
export async function until(time: { clock: Clock; timers: Timers }, limitMs: number, holds: () => boolean) {
  const untilMs = time.clock.monotonicMs() + limitMs;
  while (!holds() && time.clock.monotonicMs() < untilMs) await pause(time.timers, LOOK_MS);
}
