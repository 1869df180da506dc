import { readdirSync, readFileSync } from 'node:fs';
import { setTimeout as pause } from 'node:timers/promises';
import { rssMb } from '../../proofs/lib/memory.ts';

export interface Usage {
  readonly cpuPercent: number;
  readonly privateMib: number;
}

export const sum = (values: readonly number[]): number => values.reduce((total, value) => total + value, 0);

/** User and system time of a process's threads, without its children. */
export const cpuMs = (pid: number): number =>
  sum(
    readdirSync(`/proc/${pid}/task`).map(
      (task) => Number.parseInt(readFileSync(`/proc/${pid}/task/${task}/schedstat`, 'utf8'), 10) / 1e6,
    ),
  );

/** What these processes take together while nothing is asked of them. */
export async function usageOf(pids: readonly number[], spanMs: number): Promise<Usage> {
  const [before, begunMs] = [sum(pids.map(cpuMs)), performance.now()];
  await pause(spanMs);
  const cpuPercent = (100 * (sum(pids.map(cpuMs)) - before)) / (performance.now() - begunMs);
  return { cpuPercent, privateMib: sum(pids.map((pid) => rssMb(pid, 'RssAnon'))) };
}
