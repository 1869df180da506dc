import type { Facts } from '../facts.ts';
import type { AnyProposal } from '../model.ts';
import { at, isElsewhere } from './addition.ts';
import { declaredServers } from './variables.ts';

export interface ServersToAdd {
  readonly kinds: readonly string[];
  /** The variables that `idunn add` will set. */
  readonly variables: readonly string[];
  /** Its PostgreSQL store would use the machine's own server. */
  readonly needsSetup: boolean;
}

/**
 * The servers that the operator should add. `init` only prints the commands, because a script that gives the app a
 * hosted server must keep working.
 */
export function serversToAdd(proposal: AnyProposal, facts: Facts, binding: string, hasLocal: boolean): ServersToAdd {
  if (proposal.kind === 'static') return { kinds: [], variables: [], needsSetup: false };
  const lacksDatabase = proposal.postgres !== undefined && !at(binding, 'secret', 'postgres', 'server');
  const addsDatabase = lacksDatabase && !isElsewhere(binding) && !hasLocal;
  const declared = (isElsewhere(binding) || at(binding, 'link') ? [] : declaredServers(facts, proposal)).filter(
    ({ variables }) => variables.every((name) => at(binding, 'environment', name) === undefined),
  );
  return {
    kinds: [...(addsDatabase ? ['postgres'] : []), ...declared.map(({ kind }) => kind)],
    variables: declared.flatMap(({ variables }) => variables),
    needsSetup: lacksDatabase && !addsDatabase,
  };
}
