import type { Timers } from '@idunn/kernel';

/** Shutdown takes milliseconds, unless a disk hangs. */
const ENDING_LIMIT_MS = 10_000;

export interface Ending {
  readonly timers: Timers;
  /** Closes all components, in order. */
  readonly stop: () => Promise<void>;
  readonly ended: () => void;
  /** Kills this process, whatever it is waiting for. */
  readonly force: (afterMs: number) => void;
}

/**
 * Shuts the daemon down once, and kills it if that takes too long: a hung disk blocks the calling thread. The next
 * daemon resumes from the records (I6).
 */
export function ending({ timers, stop, ended, force }: Ending): () => void {
  let begun = false;
  return () => {
    if (begun) return;
    begun = true;
    timers.after(ENDING_LIMIT_MS, () => force(ENDING_LIMIT_MS));
    void stop().then(ended);
  };
}
