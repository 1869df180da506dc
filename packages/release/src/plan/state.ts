import type { Binding } from '../binding/schema.ts';
import type { StateContract } from '../model/plan.ts';
import type { Recipe } from '../recipe/schema.ts';
import { compilePostgres } from './postgres.ts';

export function compileState(recipe: Recipe, binding: Binding): StateContract | null {
  const { state: asked, health, process = [] } = recipe;
  const { state: granted, target } = binding;
  if (asked === undefined || granted === undefined) return null;
  const stores = asked.store.filter(({ kind }) => kind !== 'postgres');
  const hasRows = health?.kind === 'idunn' && stores.some(({ kind }) => kind === 'sqlite');
  // A companion does not check the lease row, even if the main program does.
  const epochFences = hasRows && process.length === 0 && stores.every(({ kind }) => kind === 'sqlite');
  const fenceOfStores = epochFences ? 'epoch-raised' : 'tree-empty';
  return {
    // F20: the identity belongs to the target and outlives every release.
    stateId: granted.id ?? target,
    schema: asked.schema,
    accepts: [...new Set([asked.schema, ...asked.accepts])],
    root: granted.root,
    stores: stores.map(({ id, kind, path }) => ({ id, kind, path })),
    ...compilePostgres(recipe, binding),
    ...(granted.backup_as_file === true && { backupAsFile: true }),
    ...(granted.group === undefined ? {} : { group: granted.group }),
    lease: hasRows ? 'rows' : 'file',
    fence: stores.length === 0 ? 'sessions-ended' : fenceOfStores,
  };
}
