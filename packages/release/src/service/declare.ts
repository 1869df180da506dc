import {
  type Binding,
  type BindingDocument,
  bindDependency,
  checkAdmission,
  checkCapacity,
  checkLinks,
  checkRelations,
  type Declaration,
  declarationOf,
  externalOf,
  FALLBACK_RECIPE,
  type Fleet,
  hostQuestions,
  isFromGit,
  pinnedRef,
  type Recipe,
  recipeFor,
  refusedFaults,
} from '@idunn/config';
import { GUESS_MARK, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { resolveGenerated } from '../generated/resolve.ts';
import type { PackageSource } from '../package/source.ts';
import type { PlanOrder } from '../ports/release-port.ts';
import { selectSource } from '../source/selection.ts';
import { withAssumedTools } from '../tools/grants.ts';
import type { ReleaseServicePorts } from './ports.ts';

/**
 * Reads what a target's source currently declares. Refused if the binding or this machine cannot provide what it needs.
 */
export async function declare(
  ports: ReleaseServicePorts,
  { target, ref }: Pick<PlanOrder, 'target' | 'ref'>,
  signal: AbortSignal,
): Promise<Outcome<Declaration>> {
  const fleet = ports.fleet();
  const bound = fleet.bindings.get(target);
  if (bound === undefined) {
    return refused(refusal('target-unknown', `The fleet ${fleet.id} has no valid binding for ${target}.`));
  }

  const { binding } = bound;
  const isSigned = binding.source.selection === 'signed-authorization';
  const authorized = isSigned ? await ports.authorizations.current(binding) : ok(null);
  const request = authorized.ok ? selectSource(binding, ref, authorized.value) : authorized;
  const resolveCommit = async () => (request.ok ? ports.source.resolve(request.value, signal) : request);
  const resolved = await (isFromGit(binding.source) ? resolveCommit() : resolveWithoutGit(ports, bound, ref, signal));
  if (!resolved.ok) return resolved;
  const parsed = recipeFor(binding, Buffer.from(resolved.value.recipe, 'base64'), resolved.value.facts.recipePath);
  if (!parsed.ok) return parsed;

  const { recipe } = parsed.value;
  // A remote machine's capacity is checked at planning instead, so a silent machine does not block ordering.
  const checksCapacity = Object.keys(recipe.capacity).length > 0 && binding.node === ports.machine;
  const faults = [
    ...checkRelations(parsed.value, bound),
    ...checkLinks(fleet, { recipe: parsed.value, binding: bound }),
    // The recipe's runners are left out of this check, because a binding with prebuilt artifacts allows none.
    ...checkAdmission({ ...parsed.value, recipe: { ...recipe, runner: {} } }, withAssumedTools(recipe, bound)),
    ...(checksCapacity ? checkCapacity(parsed.value, bound, await ports.host.look(hostQuestions(fleet, bound))) : []),
  ];
  if (faults.length > 0) return refusedFaults(faults);

  const external = recipe.dependency
    .filter(({ capability }) => externalOf(binding, capability) !== undefined)
    .map((need) => bindDependency(fleet, binding, { ...need, provider: null }));
  // Guesses count only in a committed recipe. A recipe from the dashboard is stored in the binding: the dashboard has
  // already shown its guesses, and no command could run a trial on them.
  const isCommitted = resolved.value.facts.recipePath !== FALLBACK_RECIPE;
  const isGuessed =
    recipe.service &&
    isCommitted &&
    [parsed.value, bound].some(({ document }) => `\n${document.text}`.includes(`\n${GUESS_MARK}`));
  const guessed = isGuessed && { guessedIn: resolved.value.facts.commit };
  return ok({ ...declarationOf(fleet, recipe, binding), external, ...guessed });
}

/**
 * Resolves a package, an image or a generated source. If `ref` is the commit that serves now, it selects the serving
 * version, even if the tag has moved since.
 */
export async function resolveWithoutGit(
  { packages, images, served }: ReleaseServicePorts,
  bound: BindingDocument,
  ref: string | undefined,
  signal: AbortSignal,
): ReturnType<PackageSource['resolve']> {
  if (bound.binding.source.image !== undefined && images !== undefined) {
    const request = { binding: bound.binding, wanted: ref, served: (await served(bound.binding.target))?.plan.source };
    return (await import('../generated/image.ts')).resolveImage(images, request, signal);
  }
  const servedPlan = ref === undefined ? undefined : (await served(bound.binding.target))?.plan;
  if (bound.binding.source.package === undefined) return resolveGenerated(bound.binding, ref, servedPlan?.source);
  const wanted = servedPlan !== undefined && servedPlan.source.commit === ref ? pinnedRef(servedPlan) : ref;
  return packages.resolve(bound, wanted, signal, servedPlan?.package);
}

/** Chooses the provider of each dependency that the bindings alone do not determine, by capability. */
export async function chooseProviders(
  { bindProvider }: ReleaseServicePorts,
  fleet: Fleet,
  recipe: Recipe,
  binding: Binding,
): Promise<Outcome<Record<string, string | null>>> {
  const providers: Record<string, string | null> = {};
  for (const need of declarationOf(fleet, recipe, binding).dependencies) {
    const hasChoice = need.candidates.length > (need.kind === 'optional' ? 0 : 1);
    if (!hasChoice || need.link || bindProvider === undefined || !binding.uses?.includes(need.capability)) continue;
    const bound = await bindProvider(binding.target, need);
    if (!bound.ok) return bound;
    providers[need.capability] = bound.value;
  }
  return ok(providers);
}
