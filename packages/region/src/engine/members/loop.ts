import type { Timers } from '@idunn/kernel';

const AFTER_FAULT_MS = 1_000;

/** Runs one piece of work in rounds, never two at once. */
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
  let isStopped = false;
  let fault: string | null = null;
  let withdraw = (): void => {};
  let running: Promise<void> | null = null;
  let waiting: Promise<void> | null = null;

  async function once(): Promise<void> {
    let pauseMs = AFTER_FAULT_MS;
    try {
      pauseMs = await round();
      fault = null;
    } catch (thrown) {
      fault = String(thrown);
    }
    running = null;
    if (!isStopped) withdraw = timers.after(pauseMs, () => void run());
  }

  const run = (): Promise<void> => {
    if (isStopped) return Promise.resolve();
    if (running !== null) {
      waiting ??= running.then(() => {
        waiting = null;
        return run();
      });
      return waiting;
    }
    withdraw();
    // Start the round in a microtask, so that a listener that it calls sees it as running.
    running = Promise.resolve().then(once);
    return running;
  };
  return {
    run,
    fault: () => fault,
    stop(): void {
      isStopped = true;
      withdraw();
    },
  };
}
