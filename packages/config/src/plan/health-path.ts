import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { Binding } from '../binding/schema.ts';
import { parseRecipe, type RecipeDocument } from '../recipe/parse.ts';
import type { Recipe } from '../recipe/schema.ts';

type Health = NonNullable<Recipe['health']>;

/** Parses the recipe under which a binding is planned. */
export function recipeFor(binding: Binding, bytes: Uint8Array, file: string): Outcome<RecipeDocument> {
  const parsed = parseRecipe(bytes, file);
  return parsed.ok ? withHealthPath(parsed.value, binding) : parsed;
}

/** Replaces the recipe's check with the binding's `health.path`, if it has one. */
function withHealthPath(document: RecipeDocument, binding: Binding): Outcome<RecipeDocument> {
  const path = binding.health?.path;
  if (path === undefined) return ok(document);
  const { health, service } = document.recipe;
  if (health === undefined || (health.kind !== 'http' && service?.protocol !== 'http')) {
    const reason = `${binding.target} has a health path, but it runs no program that answers HTTP requests.`;
    return refused(refusal('invalid-value', reason, { remedy: 'Take health.path out of the binding.' }));
  }
  return ok({ ...document, recipe: { ...document.recipe, health: checkOf(health, path) } });
}

/**
 * The recipe's health check for another path. It keeps its timing, but drops the method, statuses and body, which
 * describe the old path's answer.
 */
function checkOf(health: Health, path: string): Health {
  if (health.kind === 'idunn') return { ...health, path };
  if (health.kind === 'http' && health.path === path) return health;
  const { freshness_ms, interval_ms, timeout_ms, successes, failures } = health;
  const pace = { freshness_ms, interval_ms, timeout_ms, successes, failures };
  const host = health.kind === 'http' ? health.host : undefined;
  return { kind: 'http', path, method: 'GET', status: [200, 204], host, ...pace };
}
