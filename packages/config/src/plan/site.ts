import type { BindingDocument } from '../binding/parse.ts';
import type { Binding } from '../binding/schema.ts';
import { isStaticBinding } from '../binding/static.ts';
import { faultAt } from '../document/document.ts';
import type { ConfigFault } from '../document/fault.ts';
import type { Fleet } from '../fleet/fleet.ts';
import type { SiteContract } from '../model/plan.ts';
import type { RecipeDocument } from '../recipe/parse.ts';
import type { Recipe } from '../recipe/schema.ts';
import { sitePlaces } from './site-places.ts';

const KEEP_ASSETS_MS = 24 * 3_600_000;

/**
 * Checks that recipe and binding agree on whether this is a static release. After a mismatch, any other fault would
 * only be a consequence.
 */
export function checkKind(recipeDocument: RecipeDocument, bound: BindingDocument): ConfigFault[] {
  const isStatic = recipeDocument.recipe.static_release !== undefined;
  if (isStatic === isStaticBinding(bound.binding)) return [];
  const message = isStatic
    ? 'the recipe is a static release: the binding needs driver = "static-release" in [workload]'
    : 'the recipe is a service, and the binding has the driver "static-release", which starts no process';
  const related = bound.document.place(['workload', 'driver']);
  return [
    faultAt(recipeDocument.document, [isStatic ? 'static_release' : 'service'], 'not-admitted', message, related),
  ];
}

/** The carried file is stored next to the artifact, so it cannot have an artifact's name. */
export function checkCarry(recipeDocument: RecipeDocument, { binding, document }: BindingDocument): ConfigFault[] {
  const index = recipeDocument.recipe.artifact.findIndex(({ id }) => id === binding.workload.carry?.destination);
  if (index === -1) return [];
  const message = 'workload.carry.destination: an artifact of the recipe has this name';
  const related = recipeDocument.document.place(['artifact', index, 'id']);
  return [faultAt(document, ['workload', 'carry', 'destination'], 'duplicate-name', message, related)];
}

export const compileSite = (
  fleet: Fleet,
  { artifact, fallback, dotfiles, headers }: NonNullable<Recipe['static_release']>,
  binding: Binding,
): SiteContract => ({
  artifact,
  ...sitePlaces(fleet, binding),
  carry: binding.workload.carry ?? null,
  fallback: fallback ?? null,
  keepAssetsMs: binding.workload.keep_assets ?? KEEP_ASSETS_MS,
  ...(dotfiles && { dotfiles }),
  ...(headers && { headers }),
});
