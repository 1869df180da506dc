// The explorer's moves that let time pass. Each returns `null` if it does not apply to the state.

import type { Memory } from '@idunn/authority';
import { OLD_MS, type State } from './state.ts';

/** Longer than every deadline of a transaction together. */
const LONG_MS = OLD_MS;

/**
 * Ages all answers and readings, so that any waiting poll or retry is due. The phase clock does not advance, because
 * passing a deadline is a separate move.
 */
export function afterAMoment(state: State): State | null {
  const { memory } = state;
  if (memory === null || memory.due) return null;
  const hasPoll = Object.values(memory.lanes).some(({ waiting }) => wakesBeforeDeadline(waiting));
  const restartWakeMs = memory.vigil.rest?.wakeAtMs ?? null;
  if (!hasPoll && restartWakeMs === null) return null;
  return { ...state, memory: aged(memory) };
}

const wakesBeforeDeadline = (waiting: Memory['lanes'][string]['waiting']): boolean =>
  waiting !== null && waiting.wait.wakeAtMs !== null && waiting.wait.wakeAtMs !== waiting.wait.untilMs;

function aged({ lanes: runs, vigil: restarts }: Memory): Memory {
  const ageAnswers = (answers: Memory['vigil']['answers']) =>
    answers.map(([key, { effect, ...answer }]) => {
      const clock = effect.kind === 'share' && effect.clock && { ...effect.clock, atMs: effect.clock.atMs - OLD_MS };
      return [key, { ...answer, effect: clock ? { ...effect, clock } : effect, atMs: answer.atMs - OLD_MS }] as const;
    });
  const agedRuns = Object.entries(runs).map(([id, run]) => [
    id,
    { ...run, answers: ageAnswers(run.answers), readings: null },
  ]);
  const process =
    restarts.process.kind === 'unknown'
      ? ({ kind: 'unknown', because: 'not read', isUnread: true } as const)
      : restarts.process;
  return {
    lanes: Object.fromEntries(agedRuns),
    vigil: { ...restarts, process, answers: ageAnswers(restarts.answers) },
    due: true,
  };
}

/** Advances to the nearest deadline of any wait. If only effects are running, advances past all deadlines. */
export function atDeadline(state: State): State | null {
  const { memory, nowMs } = state;
  if (memory === null || memory.due) return null;
  const runs = Object.values(memory.lanes);
  const deadlines = runs.map(({ waiting }) => waiting?.wait.untilMs ?? null).filter((atMs) => atMs !== null);
  const futureDeadlines = deadlines.filter((atMs) => atMs > nowMs);
  if (futureDeadlines.length > 0)
    return { ...state, nowMs: Math.min(...futureDeadlines), memory: aged(memory), about: null };
  if (runs.every(({ running }) => running.length === 0)) return null;
  return { ...state, nowMs: nowMs + LONG_MS };
}

/** Advances time to the next automatic restart. Returns `null` if none lies ahead, or if a decision is due first. */
export function atNextAttempt(state: State): State | null {
  const { memory, nowMs } = state;
  const atMs = memory?.vigil.rest?.attemptAtMs ?? null;
  if (memory === null || memory.due || atMs === null || atMs <= nowMs) return null;
  return { ...state, nowMs: atMs, memory: { ...memory, due: true }, about: null };
}
