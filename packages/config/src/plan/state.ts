import type { Binding } from '../binding/schema.ts';
import type { StateContract } from '../model/plan.ts';
import type { Recipe } from '../recipe/schema.ts';
import { isServerKind, traitsOf } from '../traits.ts';
import { compileServerStore } from './server-store.ts';
import { sharesWriters } from './shared-writers.ts';

export function compileState(recipe: Recipe, binding: Binding): StateContract | null {
  const { state: asked, health, process = [] } = recipe;
  const { state: granted, target } = binding;
  if (asked === undefined || granted === undefined) return null;
  const stores = asked.store.filter(({ kind }) => !isServerKind(kind));
  const hasRows = health?.kind === 'idunn' && stores.some(({ kind }) => kind === 'sqlite');
  // A companion does not check the lease row, even if the main program does.
  const epochFences = hasRows && process.length === 0 && stores.every(({ kind }) => kind === 'sqlite');
  const fenceOfStores = epochFences ? 'epoch-raised' : 'tree-empty';
  // Scripts may copy the backup of a migration or of `backup_on_deploy` as a file, so that changes only on request.
  const isInParts = granted.backup_in_parts ?? recipe.release_command !== undefined;
  const server = compileServerStore(recipe, binding);
  const state: StateContract = {
    // F20: the identity belongs to the target and outlives every release.
    stateId: granted.id ?? target,
    schema: asked.schema,
    accepts: [...new Set([asked.schema, ...asked.accepts])],
    root: granted.root,
    stores: stores.map(({ id, kind, path }) => ({ id, kind, path })),
    ...server,
    ...(sharesWriters(binding) && { sharedWriters: granted.backup_on_deploy ? { backupOnDeploy: true } : {} }),
    ...(isInParts && stores.some(({ kind }) => kind === 'files') && { backupInParts: true }),
    ...(granted.group === undefined ? {} : { group: granted.group }),
    ...(binding.preview_of !== undefined && { isolated: true }),
    lease: hasRows ? 'rows' : 'file',
    fence: fenceOfStores,
  };
  return stores.length === 0 && traitsOf(state).isFencedByLogin ? { ...state, fence: 'sessions-ended' } : state;
}
