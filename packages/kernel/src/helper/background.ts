import { AsyncLocalStorage } from 'node:async_hooks';
import type { ChildProcess } from 'node:child_process';

/**
 * What a driver knows about a program that the kernel may have killed. With `suspected`, the program ended without an
 * answer. With `explained`, the driver's own refusal says that memory ran out.
 */
export type KillNote = 'suspected' | 'explained';

/**
 * Work that has a lower priority than the services, such as a build. Code that starts its programs reports them here.
 */
export interface BackgroundWork {
  /** Lowers the priority of a child and of its descendants. */
  addChild(child: Pick<ChildProcess, 'pid' | 'exitCode' | 'signalCode'>): void;
  /**
   * Lowers the priority of processes that a manager starts. They are also killed directly when resources run short,
   * because a manager is slow to stop them.
   */
  addProcesses(find: () => Promise<readonly number[]>): void;
  /** Watches one more disk. A container engine is slow to stop, so its fast writing is cancelled earlier. */
  addDisk(directory: string, writer?: 'engine'): Promise<void>;
  /** Whether the work was cancelled because a disk ran short. */
  lacksDisk(): boolean;
  /** How long the work has waited for CPU or in a queue. */
  waitedMs(): number;
  /** Marks the work as waiting in a queue, until the returned function is called. */
  enterQueue(): () => void;
  /** Records a possible kill. Work that explains no failures omits this. */
  noteKill?(note: KillNote): void;
}

/**
 * The background work that the calling code is a part of. The same code also runs inside a deployment's pause, where
 * nothing yields, and the programs may get a higher priority.
 */
export const backgroundWork = new AsyncLocalStorage<BackgroundWork>();

const awaitedWork = new AsyncLocalStorage<{ isRunning: boolean }>();

/**
 * Runs work that brings back a service which is down. Nothing in it becomes background work. What it leaves running
 * after its end does again.
 */
export async function asAwaited<T>(work: () => Promise<T>): Promise<T> {
  const scope = { isRunning: true };
  try {
    return await awaitedWork.run(scope, work);
  } finally {
    scope.isRunning = false;
  }
}

/** Whether the calling code is a part of work that `asAwaited` runs. */
export const isAwaited = (): boolean => awaitedWork.getStore()?.isRunning === true;

/** Reports a possible kill to the caller's background work, which decides whether its refusal blames memory. */
export function noteKill(note: KillNote): void {
  backgroundWork.getStore()?.noteKill?.(note);
}

/** Wraps a task that is put into a queue. Until the task starts, the caller's background work counts as waiting. */
export function queued<T>(task: () => T): () => T {
  const leaveQueue = backgroundWork.getStore()?.enterQueue();
  return () => {
    leaveQueue?.();
    return task();
  };
}
