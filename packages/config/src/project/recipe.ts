// Generates the recipe of a Compose project from its binding.

import { digestBytes, type Outcome, ok } from '@idunn/kernel';
import { stringify } from 'smol-toml';
import type { ComposeBinding } from '../binding/compose.ts';
import type { Binding } from '../binding/schema.ts';
import { isFault, parseDocument } from '../document/document.ts';
import { refusedFaults } from '../document/fault.ts';
import { parseSections } from '../document/sections.ts';
import { PROJECT_ARTIFACTS, PROJECT_STORE } from '../model/project.ts';
import { withHealthPath } from '../plan/health-path.ts';
import { parseRecipe, type RecipeDocument } from '../recipe/parse.ts';
import { type Recipe, recipeShape } from '../recipe/schema.ts';

/** The probe's limits are generous, because it may fetch a whole page from a small server that is busy with a build. */
const PROBE = { timeout_ms: 10_000, freshness_ms: 90_000 };

const statusesBelow = (end: number): number[] => Array.from({ length: end - 200 }, (_, index) => 200 + index);

/** The recipe under which a binding is planned. A project has no recipe file, so `bytes` is empty for it. */
export function recipeFor(binding: Binding, bytes: Uint8Array, file: string): Outcome<RecipeDocument> {
  if (binding.compose === undefined) {
    const parsed = parseRecipe(bytes, file);
    return parsed.ok ? withHealthPath(parsed.value, binding) : parsed;
  }

  const document = parseDocument(stringify(baseRecipe(binding, binding.compose)), file);
  if (isFault(document)) return refusedFaults([document]);
  // Parse before adding the variables and secrets. They come from the operator, so the length limits on a repository's
  // lists must not apply to them.
  const { sections, faults } = parseSections(recipeShape, document);
  if (faults.length > 0) return refusedFaults(faults);

  const { service, health } = sections as Recipe;
  const { untracked, health: path } = binding.compose;
  const secrets = [...new Set(Object.values(untracked).flatMap((entry) => ('secret' in entry ? entry.secret : [])))];
  const recipe: Recipe = {
    ...(sections as Recipe),
    service: service && { ...service, required_environment: Object.keys(binding.environment), secrets },
    // Without a health path, a 4xx passes too, because `/` may ask for a password or not exist.
    health: health?.kind === 'http' ? { ...health, status: statusesBelow(path === undefined ? 500 : 400) } : health,
  };
  return ok({ recipe, document, digest: digestBytes(bytes) });
}

/** Whether the project has a website. A route implies one, because a lone Dockerfile's binding need not name it. */
export const hasWebsite = ({ compose, route }: Binding): boolean => (compose?.website ?? route) !== undefined;

/** What every project asks of the planner. The rest of its plan comes from Compose. */
function baseRecipe(binding: Binding, { health: path = '/' }: ComposeBinding): object {
  const { target, route } = binding;
  const protocol = hasWebsite(binding) ? (route?.protocol ?? 'http') : undefined;
  return {
    schema: 'idunn.recipe/v1',
    target,
    service: { image: { artifact: PROJECT_ARTIFACTS.images }, protocol, routed: route !== undefined },
    health: { kind: protocol ?? 'process', ...(protocol === 'http' && { path }), ...PROBE },
    state: { schema: `${target}/1`, store: [PROJECT_STORE] },
  };
}
