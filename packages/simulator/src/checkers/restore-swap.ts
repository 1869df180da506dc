import type { Judged, Violation } from './types.ts';

/** I1: no process of a target is alive or starts while a restore swaps its stores, and every swap finishes. */
export function exchangedAlone({ world, ended }: Pick<Judged, 'world' | 'ended'>): readonly Violation[] {
  const living = new Set<string>();
  const halfRestored = new Set<string>();
  const violations: Violation[] = [];

  for (const entry of world.ledger.entries) {
    if (entry.kind === 'started') living.add(entry.activation);
    // A process whose only store is PostgreSQL cannot write once it is locked out, so it counts as ended.
    const isLockedOut = entry.kind === 'role' && entry.step === 'locked-out' && entry.role.kind === 'service';
    if (isLockedOut && world.processes.get(entry.role.of)?.isFencedByServer) living.delete(entry.role.of);
    if (entry.kind === 'ended') living.delete(entry.activation);
    if (entry.kind === 'exchange') halfRestored[entry.isWhole ? 'delete' : 'add'](entry.target);

    if (entry.kind !== 'started' && entry.kind !== 'exchange') continue;
    for (const id of halfRestored.size === 0 ? [] : living) {
      if (!halfRestored.has(world.activations.get(id)?.target ?? '')) continue;
      violations.push({ of: 'I1', atMs: entry.atMs, detail: `${id} lives while its stores are exchanged` });
    }
  }

  const unfinishedRestore = (target: string): Violation => ({
    of: 'I6',
    atMs: world.time.nowMs,
    detail: `${target} is half restored`,
  });
  return [...violations, ...(ended ? [...halfRestored].map(unfinishedRestore) : [])];
}
