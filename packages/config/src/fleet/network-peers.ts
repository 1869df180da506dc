import type { Binding } from '../binding/schema.ts';
import { commonNetworks } from '../plan/links.ts';

/** The other projects on the machine that share a network with this one, directly or through each other. */
export function networkPeersOf(bindings: Iterable<{ readonly binding: Binding }>, own: Binding | undefined): Binding[] {
  if (own === undefined || commonNetworks(own, own).length === 0) return [];
  const others = [...bindings].flatMap(({ binding }) =>
    binding.target !== own.target && binding.node === own.node ? binding : [],
  );
  const group = new Set([own]);
  // The loop also visits the projects that it adds to the set.
  for (const member of group)
    for (const other of others) if (commonNetworks(member, other).length > 0) group.add(other);
  return [...group].slice(1);
}
