import type { Process } from './process.ts';
import { say } from './send-presence.ts';
import type { World } from './world.ts';

/**
 * The interval between state changes of a flapping program, and how long a replayed presence stays the latest on its
 * connection.
 */
const FLAP_MS = 6;
const REPLAY_MS = 25;

/** The program reports other states, then its original state again. None of these reports may gain it anything. */
export function flap(world: World, process: Process): void {
  const { state } = process;
  if (state === null || state === 'failed') return;
  const steps =
    state === 'active' ? (['warming', 'degraded', 'warming', state] as const) : (['degraded', state] as const);
  // If the program really becomes active meanwhile, the flapping stops.
  let hasStopped = false;
  steps.forEach((next, index) =>
    world.time.after(FLAP_MS * (index + 1), () => {
      hasStopped ||= state !== 'active' && process.state === 'active';
      if (!hasStopped) say(world, process, next);
    }),
  );
}

/**
 * The program's connection replays an old presence: its own from an earlier sequence or epoch, or one from another
 * launch of the target. The real channel and the observer both drop these, but the decision logic must not rely on that
 * (I5).
 */
export function replay(world: World, process: Process): void {
  const others = [...world.processes.values()].filter(
    (other) => other !== process && other.activation.target === process.activation.target,
  );
  const oldPresences = [...process.past, ...others.flatMap(({ past }) => past.slice(-2))];
  if (!process.alive || oldPresences.length === 0) return;
  process.repeats = world.dice.pick(oldPresences);
  world.listeners.said(process);
  world.time.after(REPLAY_MS, () => {
    process.repeats = null;
    if (process.alive) world.listeners.said(process);
  });
}
