import type { Plan, StateContract, StateStore } from '@idunn/config';
import { type ServerKind, serverStoreOf } from '@idunn/config/traits';
import { type Outcome, refusal, refused } from '@idunn/kernel';
import { OWN_FILES } from '@idunn/kernel/state-files';

export function stateOf({ state, target }: Plan): StateContract {
  if (state === null) throw new TypeError(`${target} keeps no state`);
  return state;
}

/** The name of a server's dump in a backup. No store may have such a name. */
export const dumpNameOf = (kind: ServerKind): string => `${OWN_FILES}${kind}.dump`;

/**
 * The refusal for a missing database. Its code is not `nothing-to-back-up`, which a schedule ignores, because the
 * database may have been lost.
 */
export function noDatabase(target: string): Outcome<never> {
  const remedy = `If ${target} has never run, there is nothing to back up yet. Otherwise see idunn status ${target}.`;
  return refused(refusal('backup-failed', `${target} has no database on its server.`, { remedy }));
}

/** The stores of a backup. The dump is listed as one, so that an Idunn that cannot load it refuses the backup. */
export function backedUpStores(state: StateContract): StateStore[] {
  const server = serverStoreOf(state);
  return [...(server ? [{ id: server.id, kind: server.kind, path: dumpNameOf(server.kind) }] : []), ...state.stores];
}

type Part = 'database' | 'files';

/** Marks a backup's digest. The restore's intent records it, so a later daemon also leaves the other part alone. */
export const restoringOnly = (part: Part, digest: string): string => `${part}:${digest}`;

export const restoresOnly = (part: Part, { digest }: { readonly digest: string }): boolean =>
  digest.startsWith(`${part}:`);

/** The state with the stores that a restore replaces in the root. */
export const replacedPartOf = (plan: Plan, backup: { readonly digest: string }): StateContract =>
  restoresOnly('database', backup) ? { ...stateOf(plan), stores: [] } : stateOf(plan);
