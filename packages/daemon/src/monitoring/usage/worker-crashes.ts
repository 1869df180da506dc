// Finds the workers that crash after runs of a minute or more. For one that ends sooner, the engine opens
// `process-down`. Pure.
import { CRASH_LOOP, calmNeededMs, pausesBetween, type ServingReplica } from '@idunn/authority';
import { isCleanExit } from '@idunn/kernel/messages';

const REMEMBERED_CRASHES = 6;

interface Crashes {
  /** The last run that was counted. */
  readonly run: string;
  readonly timesMs: readonly number[];
  /** Until when the worker is in a crash loop. */
  readonly loopUntilMs: number;
  readonly detail: string;
}

export type WorkerCrashes = ReadonlyMap<string, Crashes>;

/**
 * Adds the workers' new crashes to the known ones. `mayBeLooping` is set if an earlier daemon has left an open
 * incident, whose crash times are lost.
 */
export function crashesAfter(
  before: WorkerCrashes,
  { atMs, replicas }: { readonly atMs: number; readonly replicas: readonly ServingReplica[] },
  mayBeLooping: boolean,
): WorkerCrashes {
  const after = new Map(before);
  for (const { replica, activation, ends } of replicas) {
    for (const { name, run: number, how, streak, at } of ends) {
      const [key, run] = [`${replica} ${name}`, `${activation} ${number}`];
      const known = after.get(key);
      const crashMs = Math.min(atMs, at?.monotonicMs ?? atMs);
      const wasLooping = known ? crashMs < known.loopUntilMs : mayBeLooping && number >= CRASH_LOOP.crashes;
      if (known?.run === run || (streak > 1 && !wasLooping) || isCleanExit(how)) continue;
      const timesMs = [...(known?.timesMs ?? []), crashMs].slice(-REMEMBERED_CRASHES);
      const pausesMs = pausesBetween(timesMs);
      const calmMs = pausesMs.length === 0 ? CRASH_LOOP.apartMs : calmNeededMs(pausesMs);
      const loopUntilMs = wasLooping || pausesMs.length >= CRASH_LOOP.crashes - 1 ? crashMs + calmMs : crashMs;
      after.set(key, { run, timesMs, loopUntilMs, detail: `its process ${name} keeps crashing, and last ${how}` });
    }
  }
  return after;
}

export const loopingWorker = (crashes: WorkerCrashes, nowMs: number): string | undefined =>
  [...crashes.values()].find(({ loopUntilMs }) => nowMs < loopUntilMs)?.detail;
