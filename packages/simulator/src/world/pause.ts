import type { Process } from './process.ts';
import type { World } from './world.ts';

/**
 * Pauses a process for a while. When it resumes, it handles everything that it was asked to do meanwhile, however the
 * world has changed (I1).
 */
export function pause(world: World, process: Process, forMs: number): void {
  if (!process.alive || process.paused) return;
  process.paused = true;
  process.quietSinceMs = world.time.monotonicMs;
  world.time.after(forMs, () => {
    process.paused = false;
    process.quietSinceMs = null;
    for (const action of process.inbox.splice(0)) if (process.alive) action();
  });
}

/** Runs the callback now, or when the paused process resumes. */
export function whenAwake(process: Process, action: () => void): void {
  if (process.paused) process.inbox.push(action);
  else action();
}
