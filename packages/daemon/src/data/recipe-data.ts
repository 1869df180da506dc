import type { DroppedData } from '@idunn/authority';
import { howToKeep } from '@idunn/client/words';
import type { Host } from '@idunn/host';
import { type Outcome, ok } from '@idunn/kernel';

/** What looks like a user's data in the running containers of a service with a recipe, outside its stores. */
export async function dataOfRecipe(
  { upkeep }: Pick<Host, 'upkeep'>,
  target: string,
): Promise<Outcome<readonly DroppedData[]>> {
  const found = (await upkeep.containerData?.(target, 'running', [])) ?? ok([]);
  if (!found.ok) return found;
  const paths = new Set(found.value.flatMap(({ places }) => places));
  return ok([...paths].map((path) => ({ service: target, path, advice: `${howToKeep(path)}\n` })));
}
