// Freezes a program that is no container, with all its descendants. It uses signals, because such a program may have no
// control group.
import { readdirSync } from 'node:fs';
import { processIds, readStat } from '@idunn/system/linux/proc';

/** The states in which a thread writes nothing: stopped, traced, or ended. */
const STILL_STATES = ['T', 't', 'Z', 'X'];

/** What this process has stopped. A child whose parent is killed meanwhile is no descendant any more. */
const stopped = new Set<number>();

/** A process and its descendants, parents first. */
export function treeOf(first: number): readonly number[] {
  const children = Map.groupBy(processIds(), (pid) => {
    const stat = readStat(pid);
    return stat.kind === 'seen' ? stat.value.parent : null;
  });
  const tree = new Set([first]);
  for (const pid of tree) for (const child of children.get(pid) ?? []) tree.add(child);
  return [...tree];
}

/** Returns false if a process that still exists did not get the signal. */
export function setTreeFrozen(first: number, isFrozen: boolean): boolean {
  const tree = treeOf(first);
  if (isFrozen) for (const pid of tree) stopped.add(pid);
  const sent = [...new Set([...tree, ...(isFrozen ? [] : stopped)])].map((pid) => {
    try {
      return process.kill(pid, isFrozen ? 'SIGSTOP' : 'SIGCONT');
    } catch (error) {
      return (error as NodeJS.ErrnoException).code === 'ESRCH';
    }
  });
  return sent.every(Boolean);
}

/** Whether every thread stands still. One that is in the middle of a write stops only after it. */
export const hasTreeStopped = (first: number): boolean =>
  treeOf(first)
    .flatMap(threadsOf)
    .map(readStat)
    .every((stat) => stat.kind === 'absent' || (stat.kind === 'seen' && STILL_STATES.includes(stat.value.state)));

function threadsOf(pid: number): readonly number[] {
  try {
    return readdirSync(`/proc/${pid}/task`).map(Number);
  } catch {
    return [pid];
  }
}
