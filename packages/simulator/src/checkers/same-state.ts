import type { World } from '../world/world.ts';
import type { Violation } from './types.ts';

/** An effect that was in progress when the disk disappeared may still land. */
const UNDER_WAY_MS = 3;

/**
 * I15: while a target's own state is missing, nothing of the target is started, let through its gate or claimed. That
 * lasts until the state is back, a backup is restored, or an operator asks for a new state.
 */
export function sameState(world: World): readonly Violation[] {
  const awaySince = new Map<string, number>();
  const targetOf = (activation: string): string => world.processes.get(activation)?.activation.target ?? '';
  return world.ledger.entries.flatMap((entry): Violation[] => {
    if (entry.kind === 'disk' && entry.isAway) awaySince.set(entry.target, entry.atMs);
    else if (entry.kind === 'disk' || entry.kind === 'exchange') awaySince.delete(entry.target);
    else if (entry.kind === 'answered' && 'newState' in entry.command) awaySince.delete(entry.command.target);
    if (entry.kind !== 'started' && entry.kind !== 'ran' && entry.kind !== 'claimed') return [];
    const target = entry.kind === 'claimed' ? entry.root : targetOf(entry.activation);
    const sinceMs = awaySince.get(target);
    if (sinceMs === undefined || entry.atMs - sinceMs <= UNDER_WAY_MS) return [];
    return [{ of: 'I15', atMs: entry.atMs, detail: `${target} without its state: ${entry.kind}` }];
  });
}
