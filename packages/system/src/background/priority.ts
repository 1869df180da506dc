// Sets the CPU priority and the OOM score of processes, and finds their descendants.

import { readlinkSync, writeFileSync } from 'node:fs';
import { getPriority, setPriority } from 'node:os';
import { threadsOf } from '@idunn/kernel/helper';
import { processIds, readStat } from '../linux/proc.ts';
import { kernelFile } from '../memory.ts';

/** The OOM score with which the kernel kills a process before any other. */
export const KILLED_FIRST = 1_000;

/**
 * Runs `act`, and ignores a failure: the process may have ended, or be another user's. Memory and disk are still
 * watched.
 */
export function ifAllowed<T>(act: () => T): T | null {
  try {
    return act();
  } catch {
    return null;
  }
}

const CAP_SYS_NICE = 1n << 23n;
/** The highest `nice` that work gets if Idunn may not lower it again. It leaves half of a service's CPU weight. */
export const PERMANENT_NICE = 3;

/** Raising a priority takes CAP_SYS_NICE, which does not count in a user namespace. */
export function canRaisePriority(): boolean {
  const capabilities = BigInt(`0x${/^CapEff:\s*(\w+)/m.exec(kernelFile('/proc/self/status'))?.[1] ?? 0}`);
  return (capabilities & CAP_SYS_NICE) !== 0n && kernelFile('/proc/self/uid_map').includes('4294967295');
}

/**
 * Sets a process's claim to memory, CPU and disk time, which follows `nice`. Its later children inherit that. Threads
 * get at most `mostNice`, and one that has chosen more keeps it.
 */
export function lowerPriority(pid: number, nice: number, mostNice: number = nice): void {
  ifAllowed(() => writeFileSync(`/proc/${pid}/oom_score_adj`, String(KILLED_FIRST)));
  ifAllowed(() => {
    const [current, wanted] = [getPriority(pid), Math.max(getPriority(), Math.min(nice, mostNice))];
    if (current === wanted || current > mostNice) return;
    setThreadPriorities(pid, wanted);
  });
  setSessionPriority(pid, nice);
}

/** Sets `nice` if the process has one of the `expected` values. A process that has chosen another keeps it. */
export function replacePriority(pid: number, expected: readonly number[], nice: number): void {
  ifAllowed(() => {
    if (!expected.includes(getPriority(pid))) return;
    setThreadPriorities(pid, nice);
    setSessionPriority(pid, nice);
  });
}

/** On Linux, each thread has a priority of its own. */
function setThreadPriorities(pid: number, nice: number): void {
  setPriority(pid, nice);
  for (const thread of threadsOf(pid)) ifAllowed(() => setPriority(thread, nice));
}

/** With autogroups, `nice` counts only within a session. See sched(7). Any user may take this one back to 0. */
function setSessionPriority(pid: number, nice: number): void {
  const session = kernelFile(`/proc/${pid}/stat`).split(') ').at(-1)?.split(' ')[3];
  if (session === String(pid)) ifAllowed(() => writeFileSync(`/proc/${pid}/autogroup`, String(nice)));
}

const PREVIEW_NICE = 10;
/** A preview's claim to CPU and disk time, where that of other control groups is 100. */
export const PREVIEW_WEIGHT = 10;

/** Lowers a preview's process that was just spawned, and then the children that it may have already. */
export function yieldToServices(pid: number): void {
  lowerPriority(pid, PREVIEW_NICE);
  for (const child of withDescendants([pid], new Map()).slice(1)) lowerPriority(child, PREVIEW_NICE);
}

/**
 * These processes and their descendants. `parents` is the caller's cache, which this updates: to read every process of
 * the machine at each search took a tenth of a core.
 */
export function withDescendants(roots: readonly number[], parents: Map<number, number>): readonly number[] {
  const alive = new Set(roots.length === 0 ? [] : ifAllowed(processIds));
  // An orphan has a new parent, and its old one's pid may be given to another process.
  for (const [pid, parent] of parents) if (!alive.has(pid) || (parent !== 0 && !alive.has(parent))) parents.delete(pid);
  for (const pid of alive) {
    const stat = parents.has(pid) ? null : readStat(pid);
    if (stat?.kind === 'seen') parents.set(pid, stat.value.parent);
  }
  const children = Map.groupBy(parents.keys(), (pid) => parents.get(pid));
  const tree = new Set(roots);
  for (const pid of tree) for (const child of children.get(pid) ?? []) tree.add(child);
  return [...tree];
}

/** The processes in a container's pid namespace. None if the engine's pids mean other processes here. */
export function processesOfContainer(id: string, firstPid: number): readonly number[] {
  const namespaceOf = (pid: number | 'self'): string | null => ifAllowed(() => readlinkSync(`/proc/${pid}/ns/pid`));
  const namespace = namespaceOf(firstPid);
  const isIt = kernelFile(`/proc/${firstPid}/cgroup`).includes(id);
  if (!isIt || namespace === null || namespace === namespaceOf('self')) return [];
  return processIds().filter((pid) => namespaceOf(pid) === namespace);
}
