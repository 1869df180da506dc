import type { TargetRecord, TransactionRecord } from '@idunn/authority';
import type { Entry } from '../world/ledger.ts';
import type { World } from '../world/world.ts';
import { mayLie, mayOvertake } from './allowed-faults.ts';
import type { Judged, Violation } from './types.ts';

/**
 * The target record that a durable write stores together with an intent to stop everything. Returns `null` for any
 * other entry.
 */
export function stopIntent(entry: Entry, kinds: ReadonlySet<string> = ENDS): TargetRecord | null {
  if (entry.kind !== 'durable') return null;
  const writtenRecord = (kind: string): unknown => entry.mutations.find(({ key }) => key.kind === kind)?.next ?? null;
  const tx = writtenRecord('transaction') as TransactionRecord | null;
  const isIntent = tx?.state.phase === 'stopping' && !tx.state.gone && kinds.has(tx.request.kind);
  return isIntent ? (writtenRecord('target') as TargetRecord | null) : null;
}

const ENDS: ReadonlySet<string> = new Set(['down', 'remove', 'leave', 'arrive']);
const STARTS: ReadonlySet<string> = new Set(['up', 'rollback']);
/** A restore also stops every process. It is not in `ENDS`, because the target then starts again by itself. */
export const RESTORES: ReadonlySet<string> = new Set(['restore']);

/** Targets that were taken down and not deployed since, each with the ledger index of that intent. */
function downSince({ ledger }: World): ReadonlyMap<string, number> {
  const since = new Map<string, number>();
  for (const [index, entry] of ledger.entries.entries()) {
    const stopped = stopIntent(entry);
    // The `down` of a revoked build bypasses the queue, and the queued deployment continues afterwards.
    const isFollowed = stopped !== null && stopped.restart !== null && stopped.queue.length > 0;
    if (stopped !== null && !isFollowed) since.set(stopped.target, index);
    if (entry.kind !== 'durable') continue;
    for (const { key, next } of entry.mutations) {
      const tx = key.kind === 'transaction' ? (next as unknown as TransactionRecord | null) : null;
      const arrives = tx?.state.phase === 'expected-published' && tx.request.kind === 'arrive';
      if (arrives || (tx?.state.phase === 'planned' && STARTS.has(tx.request.kind))) since.delete(tx.target);
    }
  }
  return since;
}

/** A target that was taken down stays down, and leaves no process or route member behind. */
export function staysDown({ world, scenario, ended }: Judged): readonly Violation[] {
  if (!ended || scenario.restored !== undefined || scenario.rival !== undefined) return [];
  const areDriversReliable = !mayLie(scenario) && !mayOvertake(scenario);
  return [...downSince(world)].flatMap(([target, index]) => {
    const isOfTarget = (id: string): boolean => world.activations.get(id)?.target === target;
    const started = world.ledger.entries
      .slice(index)
      .flatMap((entry) => (entry.kind === 'started' && isOfTarget(entry.activation) ? [entry.activation] : []));
    const living = [...world.processes.values()].filter(({ id, isTreeAlive }) => isTreeAlive && isOfTarget(id));
    const members = world.route(target)?.members ?? [];
    const details = [
      ...started.map((id) => `${id} was started`),
      ...living.map(({ id }) => `${id} lives`),
      ...members.map(({ activation }) => `the route leads to ${activation}`),
    ];
    const atMs = world.time.nowMs;
    return (areDriversReliable ? details : []).map(
      (detail): Violation => ({ of: 'leftover', atMs, detail: `${target} is down, and ${detail}` }),
    );
  });
}
