// Finds the workers that keep crashing after runs of a minute or more. For a worker that ends sooner, the engine opens
// the incident `process-down`. These functions are pure.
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
    for (const { name, run: runNumber, how, streak, at } of ends) {
      const [key, run] = [`${replica} ${name}`, `${activation} ${runNumber}`];
      const earlier = after.get(key);
      const crashMs = Math.min(atMs, at?.monotonicMs ?? atMs);
      const wasLooping = earlier ? crashMs < earlier.loopUntilMs : mayBeLooping && runNumber >= CRASH_LOOP.crashes;
      // Skip a run that is already counted, a streak of quick exits outside a known loop, and a clean exit.
      if (earlier?.run === run || (streak > 1 && !wasLooping) || isCleanExit(how)) continue;

      const timesMs = [...(earlier?.timesMs ?? []), crashMs].slice(-REMEMBERED_CRASHES);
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
