import type { CompanionRequest, CompanionRun } from '@idunn/authority';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { startChild } from './forks.ts';
import type { Process } from './process.ts';
import type { World } from './world.ts';

/** The only companion of a simulated program. It is the program's child, and writes without checking the lease row. */
const WORKER = 'worker';

export function workerOf(world: World, { worker, child, handle }: Process): CompanionRun | null {
  if (worker === null) return null;
  const identity = { name: WORKER, run: worker.run };
  if (!child) return { ...identity, state: 'ended', how: 'exited with code 1', ...(worker.asked && { asked: true }) };
  return { ...identity, state: 'running', pid: handle.identity.pid, runningMs: world.time.nowMs - worker.sinceMs };
}

/** Keeps the port's guarantees: one start per run, never two workers at a time, and only under the lease. */
export function startWorker(world: World, { target, activation, state, run }: CompanionRequest): Outcome<CompanionRun> {
  const process = world.processes.get(activation.activation);
  const lastRun = process === undefined ? null : workerOf(world, process);
  if (lastRun !== null && (lastRun.state !== 'ended' || lastRun.run >= run)) return ok(lastRun);
  if (process?.alive !== true || (state !== null && world.named(target)?.activation !== process.id)) {
    return refused(refusal('join-closed', `${activation.activation} does not run under the lease.`));
  }

  const worker = { run: (lastRun?.run ?? 0) + 1, sinceMs: world.time.nowMs };
  process.worker = worker;
  startChild(world, process);
  const lifeMs = lifetimeMs(process, worker.run);
  if (lifeMs !== null) {
    world.time.after(lifeMs, () => {
      if (!process.child || process.worker !== worker) return;
      world.empty(process);
      world.listeners.companionEnded(target, process.id);
    });
  }
  return ok({ name: WORKER, run: worker.run, state: 'running', pid: process.handle.identity.pid, runningMs: 0 });
}

export function stopWorker(world: World, activation: string, names: readonly string[]): Outcome<'stopped'> {
  const process = world.processes.get(activation);
  if (names.some((name) => name === process?.job?.job)) process?.cutJob();
  if (names.includes(WORKER) && process?.child === true && process.worker !== null) {
    process.worker = { ...process.worker, asked: true };
    world.empty(process);
    world.listeners.companionEnded(process.activation.target, activation);
  }
  return ok('stopped');
}

/** How many milliseconds the worker runs before it exits by itself. `null` if it runs until it is stopped. */
function lifetimeMs({ behaviour, relaunched }: Process, run: number): number | null {
  if (behaviour === 'worker-exits-at-start') return 5;
  return behaviour === 'worker-exits-twice' && run <= 2 && !relaunched ? 300 : null;
}
