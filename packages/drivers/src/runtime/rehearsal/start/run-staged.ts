import type { Timers } from '@idunn/kernel';
import { workTimers } from '@idunn/kernel/helper';
import type { RunTask } from '../../process/tasks/task.ts';
import type { StagedRehearsal } from './stage.ts';

/** Runs a staged start until it ends, `signal` cancels it, or it has worked for `limitMs`. */
export function runStaged(
  staged: StagedRehearsal,
  limitMs: number,
  timers: Timers,
  signal: AbortSignal,
): ReturnType<RunTask> {
  const overdue = new AbortController();
  const cancelTimer = workTimers(timers).after(limitMs, () => overdue.abort());
  return staged.run(AbortSignal.any([signal, overdue.signal])).finally(cancelTimer);
}
