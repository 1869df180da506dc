import type { RefusalAnswer } from '@idunn/client';
import { useSyncExternalStore } from 'react';

/** Where a job of several requests stands. Its tone is `info` while it runs. */
export interface TaskState {
  readonly tone: 'info' | 'good' | 'warn' | 'bad';
  readonly text: string;
  readonly refusal?: RefusalAnswer;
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

/** An outcome's advice, such as how to undo a restore, turns wrong with the next change. So it is shown only once. */
export function forgetSeenOutcomes(): void {
  for (const [key, task] of tasks) if (task.tone !== 'info' && seen.has(task)) tasks.delete(key);
  for (const reader of readers) reader();
}
