import { FALLBACK_RECIPE } from '@idunn/config';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { objectId, type SourceRequest } from '@idunn/release';
import type { Listing } from './listing.ts';
import { type CommitObjects, formatOf, RECIPE_LIMIT_BYTES } from './objects.ts';

/** The commit's recipe. The binding's fallback is used only if nothing exists at the recipe's path. */
export function chooseRecipe(
  { recipePath, fallbackRecipe, triedRecipe }: SourceRequest,
  commit: string,
  { entries }: Listing,
  recipe: CommitObjects['recipe'],
): Outcome<{ readonly path: string; readonly id: string; readonly content: Buffer }> {
  const file = entries.find(({ path }) => path === recipePath);
  const text = triedRecipe ?? (file === undefined ? fallbackRecipe : undefined);
  if (text !== undefined) {
    const [path, content] = [triedRecipe === undefined ? FALLBACK_RECIPE : recipePath, Buffer.from(text)];
    return ok({ path, id: objectId(formatOf(commit), 'blob', content).toString('hex'), content });
  }
  if (recipe === null || file === undefined || file.mode === '120000' || file.id !== recipe.id) {
    return refused(refusal('recipe-missing', `The commit ${commit} has no file ${recipePath}.`));
  }
  if (recipe.content === null) {
    const reason = `${recipePath} of ${commit} is larger than ${RECIPE_LIMIT_BYTES} bytes.`;
    return refused(refusal('recipe-too-large', reason));
  }
  return ok({ path: recipePath, id: recipe.id, content: recipe.content });
}
