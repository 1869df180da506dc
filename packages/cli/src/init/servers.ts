import { type AnyProposal, declaredServers, type Facts } from '@idunn/init';
import { hasLocalServer } from '@idunn/install/postgres';

export interface ServersToAdd {
  readonly kinds: readonly string[];
  /** The variables that `idunn add` will set. */
  readonly variables: readonly string[];
  /** Its PostgreSQL store would use the machine's own server. */
  readonly needsSetup: boolean;
}

/** `init` only prints the commands for these servers: a script that gives the app a hosted one must keep working. */
export function serversToAdd(proposal: AnyProposal, facts: Facts, binding: string): ServersToAdd {
  if (proposal.kind === 'static') return { kinds: [], variables: [], needsSetup: false };
  const has = (line: string): boolean => new RegExp(`^${line}`, 'm').test(binding);
  const isHere = !has('node *= *"(?!local")') && !has('\\[region\\]');
  const lacksDatabase = proposal.postgres !== undefined && !has('\\[secret\\.postgres\\]\\nserver');
  const addsDatabase = lacksDatabase && isHere && !hasLocalServer();
  const declared = declaredServers(facts, proposal).filter(
    ({ variables }) => isHere && !has('\\[link\\.') && !variables.some((name) => has(`${name} *=`)),
  );
  return {
    kinds: [...(addsDatabase ? ['postgres'] : []), ...declared.map(({ kind }) => kind)],
    variables: declared.flatMap(({ variables }) => variables),
    needsSetup: lacksDatabase && !addsDatabase,
  };
}
