import { randomBytes } from 'node:crypto';
import { readlinkSync } from 'node:fs';

/** Time, process identity and randomness as a port, so that tests can control them. */
export interface Machine {
  /** CLOCK_MONOTONIC in milliseconds; comparable between processes of one boot. Durations use nothing else (F29). */
  monotonicMs(): number;
  /** Calls `fire` once after `delayMs`, without keeping the program alive. The returned function cancels the timer. */
  after(delayMs: number, fire: () => void): () => void;
  /** The id of the current process. It is read each time, because a fork changes it. */
  processId(): number;
  /** 64 unpredictable hexadecimal digits. */
  randomHex(): string;
}

export const ON_WINDOWS = process.platform === 'win32';

const CHALLENGE_BYTES = 32;

export const realMachine: Machine = {
  monotonicMs: () => Math.round(Number(process.hrtime.bigint()) / 1e3) / 1e3,
  after(delayMs, fire) {
    const timer = setTimeout(fire, delayMs);
    timer.unref();
    return () => {
      clearTimeout(timer);
    };
  },
  processId() {
    if (ON_WINDOWS) return process.pid;
    try {
      return Number(readlinkSync('/proc/self')); // Node remembers process.pid from its start; the kernel does not.
    } catch {
      return process.pid;
    }
  },
  randomHex: () => randomBytes(CHALLENGE_BYTES).toString('hex'),
};
