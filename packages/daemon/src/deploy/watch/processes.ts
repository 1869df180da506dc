// Reads from a service's status how each of its containers or processes is doing. Pure.
import type { DeepReadonly, TargetStatus } from '@idunn/client';
import { MAIN_PROCESS } from '@idunn/config';
import type { ProcessFacts } from './process-facts.ts';
import { containerFacts } from './projects/containers.ts';

/** Leaves out the processes whose state is not known (I10). */
export function readingsOf(status: DeepReadonly<TargetStatus>, nowMs: number): readonly ProcessFacts[] {
  const { admitted, continuity } = status;
  if (admitted === null) return [];
  // The engine counts a restart when it begins, so an exit that waits for its restart is added.
  const isAwaitingRestart = continuity.nextAttemptAt !== null;
  const restarted = continuity.streak + Number(isAwaitingRestart);
  const containers = containerFacts(status, restarted);
  if (containers !== null) return containers;

  const liveMs = nowMs - Date.parse(admitted.admittedAt);
  const ofProcess = (name: string, isRunning: boolean, exits: number, how: string | null): ProcessFacts => {
    const sinceMs = nowMs - liveMs / (exits + 1);
    return { id: name, name, noun: 'process', isRunning, exits, hasFailed: exits > 0, how, sinceMs };
  };
  const companions = (admitted.companions ?? []).filter(({ state }) => state === 'running' || state === 'ended');
  return [
    ofProcess(MAIN_PROCESS, !isAwaitingRestart, restarted, null),
    // While the main program is down, its companions are too.
    ...(isAwaitingRestart ? [] : companions).map(({ name, state, restarts, detail }) =>
      ofProcess(name, state === 'running', restarts + Number(state === 'ended'), detail),
    ),
  ];
}
