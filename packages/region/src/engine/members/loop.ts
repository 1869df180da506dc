import { RoundLoop, type Timers } from '@idunn/kernel';

const AFTER_FAULT_MS = 1_000;

/** A `RoundLoop` that records a fault and goes on. */
export interface RegionLoop {
  /**
   * Resolves when a round that began after this call has finished, or the loop has stopped. The first call starts the
   * loop.
   */
  run(): Promise<void>;
  stop(): void;
  /** What the last round threw. The next round still runs, because a member that stops beating is presumed dead. */
  fault(): string | null;
}

/** `round` returns the delay before the next round. */
export function regionLoop(timers: Timers, round: () => Promise<number>): RegionLoop {
  let fault: string | null = null;
  const loop = new RoundLoop(timers, async () => {
    // Start the round in a microtask, so that the caller of `run` finishes its own change first.
    await Promise.resolve();
    try {
      const delayMs = await round();
      fault = null;
      return delayMs;
    } catch (thrown) {
      fault = String(thrown);
      return AFTER_FAULT_MS;
    }
  });
  return { run: () => loop.run(), stop: () => void loop.stop(), fault: () => fault };
}
