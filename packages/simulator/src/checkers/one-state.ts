import type { World } from '../world/world.ts';
import type { Violation } from './types.ts';

/**
 * I1 for two fleets on one state root: the claim next to the state names its owner. It never changes owner by itself,
 * and a row names only launches of the owner.
 */
export function oneState(world: World): readonly Violation[] {
  const owners = new Map<string, string>();
  return world.ledger.entries.flatMap((entry): Violation[] => {
    if (entry.kind === 'claimed') {
      const owner = owners.get(entry.root) ?? entry.fleet;
      owners.set(entry.root, entry.fleet);
      if (owner === entry.fleet) return [];
      return [
        { of: 'I1', atMs: entry.atMs, detail: `${entry.fleet} claimed ${entry.root}, which ${owner} had claimed` },
      ];
    }
    if (entry.kind !== 'row' || entry.activation === null) return [];
    const root = entry.store.slice(0, entry.store.indexOf('/'));
    const fleet = world.fleets.get(entry.activation);
    const owner = owners.get(root);
    // A driver may have lied about writing the claim. In that case no other fleet has claimed it.
    if (owner === undefined || fleet === owner) return [];
    return [{ of: 'I1', atMs: entry.atMs, detail: `${entry.store} of ${owner} names ${entry.activation} of ${fleet}` }];
  });
}
