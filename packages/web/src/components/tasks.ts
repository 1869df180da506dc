import type { RefusalAnswer } from '@idunn/client';
import { useSyncExternalStore } from 'react';
import type { ActionOf } from '../actions/action.ts';

/** The progress or outcome of a task that takes several requests. `tone` is `info` while the task runs. */
export interface TaskState {
  readonly tone: 'info' | 'good' | 'warn' | 'bad';
  readonly text: string;
  readonly refusal?: RefusalAnswer;
  /** Repeats the command, with consent to the refusal's questions. */
  readonly consent?: ActionOf<'consent'> | undefined;
}

const tasks = new Map<string, TaskState>();
const seen = new WeakSet<TaskState>();
const readers = new Set<() => void>();
const subscribe = (reader: () => void) => (readers.add(reader), () => void readers.delete(reader));

export const useTask = (key: string): TaskState | undefined => useSyncExternalStore(subscribe, () => tasks.get(key));

export function showTask(key: string, task: TaskState): void {
  tasks.set(key, task);
  for (const reader of readers) reader();
}

export const markSeen = (task: TaskState | undefined): void => void (task && seen.add(task));

/**
 * Drops the outcomes of finished tasks that the user has seen. Their advice, such as how to undo a restore, becomes
 * wrong with the next change.
 */
export function forgetSeenOutcomes(): void {
  for (const [key, task] of tasks) if (task.tone !== 'info' && seen.has(task)) tasks.delete(key);
  for (const reader of readers) reader();
}
