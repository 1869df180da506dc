import { readdirSync, readFileSync } from 'node:fs';

/** The kernel's interface fixes 100 ticks per second. */
const TICK_MS = 10;
/** The most CPU time, used while samples saw no runnable thread, that is carried over to offset later waiting. */
const MOST_UNSEEN_MS = 500;

/** A set of processes at one moment. */
export interface CpuSample {
  /** The CPU time so far, with that of the children that have ended. */
  readonly usedMs: number;
  /** Whether a thread runs or waits for a core. */
  readonly isRunnable: boolean;
}

/** Samples the processes through /proc, which needs no privilege or control group. Without /proc, none is runnable. */
export function sampleCpu(pids: readonly number[]): CpuSample {
  // Fields 14 to 17 are `utime`, `stime`, `cutime` and `cstime`. See proc_pid_stat(5).
  const ticks = pids.flatMap((pid) => statFields(`/proc/${pid}`).slice(11, 15));
  return {
    usedMs: ticks.reduce((sum, one) => sum + Number(one) * TICK_MS, 0),
    isRunnable: pids.some((pid) => threadsOf(pid).some((id) => statFields(`/proc/${pid}/task/${id}`)[0] === 'R')),
  };
}

/** Whether a thread of these processes runs, or waits for a core or a disk. */
export const isWorking = (pids: readonly number[]): boolean =>
  pids.some((pid) => threadsOf(pid).some((id) => /^[RD]$/.test(statFields(`/proc/${pid}/task/${id}`)[0] ?? '')));

/** The ids of a process's threads. None if it has ended. */
export function threadsOf(pid: number): readonly number[] {
  try {
    return readdirSync(`/proc/${pid}/task`).map(Number);
  } catch {
    return [];
  }
}

/** The fields of a `stat` file from the third on, which is the state. Empty if the process has ended. */
function statFields(directory: string): readonly string[] {
  try {
    const line = readFileSync(`${directory}/stat`, 'latin1');
    return line.slice(line.lastIndexOf(')') + 2).split(' ');
  } catch {
    return [];
  }
}

/**
 * Estimates how long work has waited for CPU: the time in which it was runnable, less the CPU time that it got. So
 * work that sleeps or has a whole core does not wait. The kernel's own figure, `schedstat`, is lost with each process,
 * and also grows while the work's threads only wait for each other.
 */
export class CpuWaitMeter {
  usedMs = 0;
  waitedMs = 0;
  #lastUsedMs = 0;
  #unseenMs = 0;

  /** `elapsedMs` is the time since the sample before. */
  add(sample: CpuSample, elapsedMs: number): void {
    // The total falls when a process ends, so the difference is clamped at zero.
    const usedMs = Math.max(0, sample.usedMs - this.#lastUsedMs);
    const waitedMs = (sample.isRunnable ? elapsedMs : 0) - usedMs - this.#unseenMs;
    this.#lastUsedMs = sample.usedMs;
    this.#unseenMs = Math.min(MOST_UNSEEN_MS, Math.max(0, -waitedMs));
    this.usedMs += usedMs;
    this.waitedMs += Math.max(0, waitedMs);
  }
}
