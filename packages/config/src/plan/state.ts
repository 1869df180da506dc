import type { Binding } from '../binding/schema.ts';
import type { StateContract } from '../model/plan.ts';
import type { Recipe } from '../recipe/schema.ts';
import { isServerKind, traitsOf } from '../traits.ts';
import { compileServerStore } from './server-store.ts';
import { sharesWriters } from './shared-writers.ts';

export function compileState(recipe: Recipe, binding: Binding): StateContract | null {
  const { state: requested, health, process = [] } = recipe;
  const { state: granted } = binding;
  if (requested === undefined || granted === undefined) return null;

  const stores = requested.store.filter(({ kind }) => !isServerKind(kind));
  const hasLeaseRows = health?.kind === 'idunn' && stores.some(({ kind }) => kind === 'sqlite');
  // Raising the epoch fences only a service without companions, because a companion does not check the lease row.
  const isFencedByEpoch = hasLeaseRows && process.length === 0 && stores.every(({ kind }) => kind === 'sqlite');
  const fenceOfStores = isFencedByEpoch ? 'epoch-raised' : 'tree-empty';

  // Without a release command, back up in parts only on request. Scripts may rely on the backup of a migration or of
  // `backup_on_deploy` being a single file.
  const isInParts = granted.backup_in_parts ?? recipe.release_command !== undefined;
  const server = compileServerStore(recipe, binding);
  const state: StateContract = {
    ...compileBoundState(granted, binding),
    schema: requested.schema,
    accepts: [...new Set([requested.schema, ...requested.accepts])],
    stores: stores.map(({ id, kind, path }) => ({ id, kind, path })),
    ...server,
    ...(sharesWriters(binding) && { sharedWriters: granted.backup_on_deploy ? { backupOnDeploy: true } : {} }),
    ...(isInParts && stores.some(({ kind }) => kind === 'files') && { backupInParts: true }),
    lease: hasLeaseRows ? 'rows' : 'file',
    fence: fenceOfStores,
  };
  return stores.length === 0 && traitsOf(state).isFencedByLogin ? { ...state, fence: 'sessions-ended' } : state;
}

/** Where the state lies and whose it is. */
export const compileBoundState = (
  granted: NonNullable<Binding['state']>,
  { target, preview_of: production }: Binding,
): Pick<StateContract, 'stateId' | 'root' | 'group' | 'isolated'> => ({
  // F20: the identity belongs to the target and outlives every release.
  stateId: granted.id ?? target,
  root: granted.root,
  ...(granted.group === undefined ? {} : { group: granted.group }),
  ...(production !== undefined && { isolated: true }),
});
