import type { EngineInstance } from '../ports/engine-instance.ts';
import { whenAwake } from './pause.ts';
import type { Process } from './process.ts';
import { activate, besides, exitsNow, what, work } from './program.ts';
import { say } from './send-presence.ts';
import type { World } from './world.ts';

/** How long the driver waits for a launcher after notifying it of a grant, and how often it polls. */
const GATE_MS = 10_000;
const LOOK_MS = 1;

/**
 * The launcher starts waiting at its gate, and the attendant reports that. A real launcher passes its gate only after
 * it is notified of a grant and then reads a lease row that names its activation at that epoch. A launcher that
 * `passes-its-gate` models one that was replaced from outside. It has no access to the state, which the grant opens.
 * The authority must detect it and never grant it anything (I2). Idunn is not what keeps it from writing.
 */
export function waitAtGate(world: World, process: Process): void {
  world.ledger.note({ kind: 'started', ...what(world, process) });
  const { behaviour } = process;
  world.time.after(world.dice.between(1, 10), () => {
    if (!process.alive) return;
    process.listening = true;
    say(world, process, 'warming');
    const later = (worldEvent: () => void): void => void world.time.after(1, worldEvent);
    if (behaviour === 'exits-at-its-gate') later(() => world.end(process, false));
    if (behaviour === 'passes-its-gate') later(() => pass(world, process));
  });
}

/** The result of a grant at the gate, as the driver returns it. */
export type GateResult = 'open' | 'gone' | 'opened-otherwise' | 'stays-closed';

/** The driver notifies the launcher of a grant, and returns once the program runs. */
export async function openGate(
  world: World,
  instance: EngineInstance,
  process: Process,
  epoch: number,
): Promise<GateResult> {
  world.ledger.note({ kind: 'granted', activation: process.id, epoch });
  const delivery = process.gate === 'waiting' ? deliverGrant(world, process, epoch) : null;
  for (let waitedMs = 0; ; waitedMs += LOOK_MS) {
    if (!process.alive) return 'gone';
    if (process.gate === 'passed') return process.granted === epoch ? 'open' : 'opened-otherwise';
    if (delivery?.refused === true || waitedMs >= GATE_MS) return 'stays-closed';
    await instance.wait(LOOK_MS);
  }
}

/**
 * Delivers a grant to the launcher, which only then reads the row. The row decides, regardless of who sent the grant or
 * how the lease has changed since (I1, I5). The launcher may be paused for any time before that read, or between the
 * read and the program's first step. After the read, only killing the launcher stops it from acting on the row.
 */
function deliverGrant(world: World, process: Process, epoch: number): { refused: boolean } {
  const delivery = { refused: false };
  if (process.behaviour === 'stays-at-its-gate') return delivery;
  const read = (): void => {
    if (!process.alive || process.gate !== 'waiting' || process.granted !== null) return;
    const holder = world.namedIn(process.activation.target, 'file');
    if (holder?.activation !== process.id || holder.epoch !== epoch) {
      delivery.refused = true;
      return;
    }
    process.granted = epoch;
    world.time.after(launcherDelayMs(world, process), () => whenAwake(process, () => pass(world, process)));
  };
  world.time.after(launcherDelayMs(world, process), () => whenAwake(process, read));
  return delivery;
}

/** How long the launcher's next step takes. A lingering launcher may take longer than a handover is allowed to. */
const launcherDelayMs = (world: World, { behaviour }: Process): number =>
  behaviour === 'lingers-at-its-gate' ? world.dice.between(100, 2_500) : world.dice.between(1, 5);

/** The launcher becomes the program, which writes as soon as it runs and does not check the lease row. */
function pass(world: World, process: Process): void {
  if (!process.alive || process.gate !== 'waiting') return;
  const granted = process.granted !== null;
  process.gate = 'passed';
  world.ledger.note({ kind: 'ran', granted, ...what(world, process), beside: writersBeside(world, process) });
  if (!granted) return;
  const run = (): void => {
    if (!process.alive) return;
    if (exitsNow(world, process)) return world.end(process, false);
    process.writing = true;
    work(world, process);
    activate(world, process);
    if (process.behaviour !== 'degrades-when-active') return;
    world.time.after(1, () => say(world, process, 'degraded'));
    world.time.after(120, () => say(world, process, 'active'));
  };
  world.time.after(world.dice.between(1, 30), () => whenAwake(process, run));
}

/**
 * The target's other processes that could write. A process without a grant cannot: it checks the lease row, or waits
 * for its state to be opened. A process that the database server fences is left to the P1 checker.
 */
const writersBeside = (world: World, process: Process): readonly string[] =>
  besides(world, process).filter((id) => {
    const other = world.processes.get(id);
    return other?.granted !== null && other?.isFencedByServer !== true;
  });
