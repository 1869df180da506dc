import { getPriority } from 'node:os';
import type { Timers } from '@idunn/kernel';
import { type BackgroundWork, backgroundWork } from '@idunn/kernel/helper';
import { canRaisePriority, replacePriority, withDescendants } from './priority.ts';

/** This `nice` value gives urgent work nine times the CPU weight of a service. */
export const URGENT_NICE = -10;
/** How long work keeps its raised priority. A long migration must not starve the other services. */
export const URGENT_MS = 10_000;
/** How often the priority is applied again. A sandbox starts its own session, whose autogroup does not inherit it. */
const LOOK_MS = 100;

/** Runs work for which visitors wait. Its programs get the CPU first, if the daemon may raise priorities. */
export async function urgently<T>(timers: Timers, work: () => Promise<T>): Promise<T> {
  if (!canRaisePriority()) return work();
  const usualNice = getPriority();
  const children: Parameters<BackgroundWork['addChild']>[0][] = [];
  const parents = new Map<number, number>();
  let isOver = false;
  let withdrawLook: (() => void) | undefined;

  function setNice(nice: number): void {
    withdrawLook?.();
    const running = children.filter(({ exitCode, signalCode }) => exitCode === null && signalCode === null);
    const roots = running.flatMap(({ pid }) => pid ?? []);
    for (const pid of withDescendants(roots, parents)) replacePriority(pid, [usualNice, URGENT_NICE], nice);
    if (!isOver) withdrawLook = timers.after(LOOK_MS, () => setNice(nice));
  }

  function end(): void {
    isOver = true;
    setNice(usualNice);
  }

  const urgent: BackgroundWork = {
    addChild(child) {
      if (isOver) return;
      children.push(child);
      setNice(URGENT_NICE);
    },
    // A unit or a container has a control group of its own, beyond which `nice` does not count.
    addProcesses: () => {},
    addDisk: async () => {},
    lacksDisk: () => false,
    waitedMs: () => 0,
    enterQueue: () => () => {},
  };
  const withdrawLimit = timers.after(URGENT_MS, end);
  try {
    return await backgroundWork.run(urgent, work);
  } finally {
    withdrawLimit();
    end();
  }
}
