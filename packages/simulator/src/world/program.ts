// How a simulated program behaves: it starts, warms up, takes its grant and writes.

import { flap, replay } from './faulty-presence.ts';
import { fork, WORK_EVERY_MS } from './forks.ts';
import { whenAwake } from './pause.ts';
import type { Process } from './process.ts';
import { say } from './send-presence.ts';
import { revisionOf } from './sources.ts';
import type { World } from './world.ts';

/** Runs a started program: it warms up, or follows its assigned behaviour. */
export function live(world: World, process: Process): void {
  world.ledger.note({ kind: 'started', ...what(world, process) });
  // Two programs that cannot overlap use the same port. The second finds it taken and exits.
  if (process.activation.endpoint?.port === ONLY_PORT && besides(world, process).length > 0) {
    return void world.time.after(1, () => world.end(process, false));
  }
  const startMs = world.dice.between(1, 30);
  world.time.after(startMs, () => whenAwake(process, () => warm(world, process)));
}

function warm(world: World, process: Process): void {
  if (!process.alive) return;
  if (process.behaviour === 'exits-at-start') return world.end(process, false);
  process.listening = true;
  if (process.behaviour === 'never-warms' || hangs(process)) return;
  if (process.writesUngranted) {
    // With overlap, a program writes from its start, and exits if it cannot log in.
    process.writing = true;
    if (!write(world, process, 0)) return world.end(process, false);
    work(world, process);
  }
  say(world, process, 'warming');
  if (process.behaviour === 'replays-presence') world.time.after(1, () => replay(world, process));
  if (!process.stateful) world.time.after(world.dice.between(1, 20), () => activate(world, process));
}

const hangs = ({ behaviour, relaunched }: Process): boolean => behaviour === 'hangs-when-relaunched' && relaunched;

/** The fixed port of a target that cannot overlap. */
export const ONLY_PORT = 19_000;

/** The fields that describe a process in the ledger's `started` and `ran` entries. */
export const what = (world: World, process: Process) => ({
  activation: process.id,
  executable: process.observed.executable,
  sealed: process.gate === 'waiting' ? process.observed.executable : sealedDigest(world, process),
  beside: besides(world, process),
});

/** The other activations of the same target whose programs are running. */
export const besides = (world: World, process: Process): readonly string[] =>
  [...world.processes.values()]
    .filter((other) => other !== process && other.running && other.activation.target === process.activation.target)
    .map(({ id }) => id);

const sealedDigest = (world: World, process: Process): string =>
  world.sealedAs.get(process.activation.incarnation) ?? 'unknown';

export function activate(world: World, process: Process): void {
  if (!process.alive || process.behaviour === 'never-active') return;
  if (process.behaviour === 'says-failed') return say(world, process, 'failed');
  fork(world, process);
  say(world, process, 'active');
  if (process.behaviour === 'flaps-when-active') flap(world, process);
  if (process.behaviour === 'replays-presence') replay(world, process);
}

/** Handles a pushed grant: the program re-reads the row, starts writing and reports that. */
export function takeGrant(world: World, process: Process, epoch: number): void {
  if (process.granted !== null && epoch <= process.granted && process.state === 'active' && process.writing) return;
  if (epoch <= process.refused || !confirmGrant(world, process, epoch)) return;
  process.granted = epoch;
  process.relinquished = null;
  world.ledger.note({ kind: 'granted', activation: process.id, epoch });
  world.time.after(world.dice.between(1, 10), () => whenAwake(process, () => beginWriting(world, process, epoch)));
}

function beginWriting(world: World, process: Process, epoch: number): void {
  if (!process.alive || process.granted !== epoch) return;
  const { behaviour } = process;
  if (endsOnGrant(world, process)) return world.end(process, false);
  if (behaviour !== 'never-active' && behaviour !== 'says-failed' && !process.writesUngranted) {
    process.writing = true;
    work(world, process);
  }
  activate(world, process);
}

/**
 * Re-reads the row and returns whether it names this program. A grant that the row does not confirm is refused
 * permanently (I1, I5).
 */
function confirmGrant(world: World, process: Process, epoch: number): boolean {
  if (process.behaviour === 'own-database') return true;
  const holder = world.namedIn(process.activation.target, process.writesUngranted ? 'file' : 'rows');
  if (holder?.activation === process.id && holder.epoch === epoch) return true;
  process.refused = Math.max(process.refused, epoch);
  return false;
}

/** Every program also writes in the background, whatever the proxy does. These writes have no request. */
export function work(world: World, process: Process): void {
  if (!process.alive || (process.granted === null && !process.writesUngranted)) return;
  write(world, process, 0);
  world.pace.after(WORK_EVERY_MS, () => work(world, process));
}

/** Whether the program's behaviour makes it exit as soon as it may write. */
const endsOnGrant = (world: World, process: Process): boolean =>
  process.behaviour === 'exits-after-grant' ||
  (process.behaviour === 'exits-once-after-grant' && firstOfItsKind(world, process));

/** Whether a gated program exits at once. It starts only after its grant, so `exits-at-start` counts here too. */
export const exitsNow = (world: World, process: Process): boolean =>
  process.behaviour === 'exits-at-start' || endsOnGrant(world, process);

/** Whether no launch of the same incarnation has ended yet. */
const firstOfItsKind = (world: World, process: Process): boolean =>
  [...world.processes.values()].filter(
    ({ activation, alive }) => activation.incarnation === process.activation.incarnation && !alive,
  ).length === 0;

/** The handover was cancelled or timed out. The program re-reads the row to decide whether to resume writing. */
export function reconsider(world: World, process: Process): void {
  if (!process.alive || process.relinquished === null) return;
  process.relinquished = null;
  const holder = world.namedIn(process.activation.target, 'rows');
  process.writing = holder !== null && holder.activation === process.id && holder.epoch === process.granted;
}

/**
 * A guarded write: one transaction that checks the row and writes. A program with its own database checks that
 * database, which nobody fences. Its writes stop only when it exits.
 */
export function write(world: World, process: Process, request: number): boolean {
  if (process.paused) return false;
  const isCommitted = process.alive && process.writing && commit(process);
  if (process.isFencedByServer || process.sharesFiles) {
    const isWritten = process.database === null ? process.alive && process.writing : isCommitted;
    if (!isWritten) return false;
    if (process.migratesItself)
      world.databaseOf(process.activation.target).alter(roleOf(process), revisionOf(process.ref));
    world.ledger.note({ kind: 'write', request, activation: process.id, epoch: process.granted ?? 0 });
    return true;
  }

  if (!process.alive || !process.writing || process.granted === null || process.relinquished !== null) return false;
  if (process.behaviour !== 'own-database' && process.gate === 'none') {
    const holder = world.namedIn(process.activation.target, 'rows');
    if (holder?.activation !== process.id || holder.epoch !== process.granted) {
      process.writing = false;
      return false;
    }
  }

  if (process.lastWriteAtMs === null) world.listeners.firstWrite(process, process.granted);
  process.lastWriteAtMs = world.time.monotonicMs;
  // A program behind a gate knows no epoch. Its write counts under whichever epoch names it.
  const holder = process.gate === 'passed' ? world.namedIn(process.activation.target, 'file') : null;
  const epoch = holder?.activation === process.id ? holder.epoch : process.granted;
  world.ledger.note({ kind: 'write', request, activation: process.id, epoch });
  return true;
}

const roleOf = ({ id }: Process) => ({ kind: 'service', of: id }) as const;

function commit(process: Process): boolean {
  const [role, { ref, database, migratesItself }] = [roleOf(process), process];
  return database !== null && (migratesItself ? database.migrate(role, revisionOf(ref)) : database.commit(role));
}
