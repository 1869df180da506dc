import { type AnyPlan, FALLBACK_RECIPE } from '@idunn/config';
import { canonicalJson, digestBytes } from '@idunn/kernel';
import type { AuditCheck, SourcePort } from '@idunn/release';
import { INSTALLED_ORIGIN } from '@idunn/release';

/** Reads the commit again from its origin, and derives tree and recipe from it. */
export async function sourceChecks(
  { target, source, package: packaged }: AnyPlan,
  port: Pick<SourcePort, 'resolve'>,
  signal: AbortSignal,
): Promise<AuditCheck[]> {
  const check = 'source';
  if (source.origin === INSTALLED_ORIGIN) {
    return [{ check, verdict: 'unknown', detail: 'it was sealed from the files that are installed with Idunn' }];
  }
  if (source.files !== undefined) {
    return [{ check, verdict: 'ok', detail: `${source.ref} has no repository: the plan holds its whole source` }];
  }
  if (packaged !== undefined) {
    return [{ check, verdict: 'unknown', detail: `it came as the package ${packaged.digest}, without its commit` }];
  }
  // A fallback recipe is not in the repository, so the origin cannot confirm it.
  const isFallback = source.recipePath === FALLBACK_RECIPE;
  const resolved = await port.resolve(
    {
      target,
      origin: source.origin,
      ref: source.ref,
      selection: 'pinned-object',
      commit: source.commit,
      authorization: null,
      minimumRevision: source.minimumRevision,
      recipePath: source.recipePath,
      ...(isFallback && { fallbackRecipe: '' }),
      submodules: source.gitlinks,
      lfsPointers: source.lfsPointers,
      // Planning already checked for colliding names, and this check writes no files.
      collidingNames: 'keep',
    },
    signal,
  );
  if (!resolved.ok) return [{ check, verdict: 'unknown', detail: resolved.refusal.reason }];
  const { facts } = resolved.value;
  const compared = NAMES.filter((name) => !isFallback || !name.startsWith('recipe'));
  const wrong = compared.filter((name) => canonicalJson(facts[name]) !== canonicalJson(source[name]));
  const found = `commit ${facts.commit} of ${source.origin} has tree ${facts.tree}`;
  const recipe = isFallback ? '; the recipe came from the binding' : ', and this recipe';
  return wrong.length === 0
    ? [{ check, verdict: 'ok', detail: source.recipeDigest === NO_RECIPE ? found : `${found}${recipe}` }]
    : [{ check, verdict: 'differs', detail: `${found}; planned was another ${wrong.join(', ')}` }];
}

/** A service without a recipe, such as a Compose project, records an empty one. */
const NO_RECIPE = digestBytes(Buffer.alloc(0));

/** The fields that must match the recorded source. */
const NAMES = ['commit', 'tree', 'recipeBlob', 'recipeDigest', 'gitlinks'] as const;
