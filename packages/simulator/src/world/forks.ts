import type { DatabaseRole } from './database.ts';
import type { Process } from './process.ts';
import type { World } from './world.ts';

/** How often a program and its children write without a request. */
export const WORK_EVERY_MS = 17;

/**
 * Forks a child that keeps writing. The child survives the exit of the launched process, and stops only when the whole
 * tree is stopped. It opens its own connections, so it checks the lease row wherever its program does. It writes to
 * files outside the database without any check.
 */
export function fork(world: World, process: Process): void {
  if (process.behaviour !== 'forks-a-writer' || process.child || !process.alive) return;
  startChild(world, process);
}

export function startChild(world: World, process: Process): void {
  process.child = true;
  world.ledger.note({ kind: 'forked', activation: process.id });
  // A forked child inherits its program's login. A companion logs in with the `holder` role.
  const epoch = world.named(process.activation.target)?.epoch ?? 0;
  const of = process.id;
  childWrites(world, process, process.worker === null ? { kind: 'service', of } : { kind: 'holder', of, epoch });
}

function childWrites(world: World, process: Process, role: DatabaseRole): void {
  if (!process.child) return;
  process.database?.commit(role);
  const epoch = process.isFencedByServer ? null : writableEpoch(world, process);
  if (epoch !== null) world.ledger.note({ kind: 'write', request: 0, activation: process.id, epoch });
  world.pace.after(WORK_EVERY_MS, () => childWrites(world, process, role));
}

/** The epoch under which the child writes now, or `null` if it cannot write. */
function writableEpoch(world: World, process: Process): number | null {
  if (process.sharesFiles) return process.granted ?? 0;
  const checksRow = process.gate === 'none' && !process.besideRows;
  const holder = world.namedIn(process.activation.target, process.gate === 'none' ? 'rows' : 'file');
  if (holder?.activation === process.id) return holder.epoch;
  return checksRow ? null : process.granted;
}
