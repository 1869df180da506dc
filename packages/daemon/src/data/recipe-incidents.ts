// Words the incidents about data that the containers of a service with a recipe have outside its stores.
import { howToKeep } from '@idunn/client/words';
import type { Host } from '@idunn/host';
import { acceptFlags, consentToDrop, type Outcome, ok } from '@idunn/kernel';

/** The sentences of `data-outside-volumes` for the running containers, or of `data-set-aside` for the kept ones. */
export async function describeRecipeData(
  upkeep: Pick<Host['upkeep'], 'containerData'>,
  target: string,
  which: 'running' | 'kept',
  accept: readonly string[],
): Promise<Outcome<readonly string[]>> {
  const found = (await upkeep.containerData?.(target, which, accept)) ?? ok([]);
  if (!found.ok) return found;
  const paths = [...new Set(found.value.flatMap(({ places }) => places))];
  if (paths.length === 0) return ok([]);

  const sentences =
    which === 'running'
      ? paths.map((path) => `${target} has data at ${path}, which a restart would drop. ${howToKeep(path)}\n`)
      : found.value.map(
          ({ container, places }) =>
            `${target} lacks its earlier files at ${places.join(', ')}. Save them with podman (or docker) ` +
            `cp ${container}:${places[0]} . and then rm that container.`,
        );
  const flags = acceptFlags(paths.map((path) => consentToDrop(target, path)));
  return ok([...sentences, `If that may be lost, run: idunn up ${target} ${flags}`]);
}
