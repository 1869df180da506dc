// Plans a service or a site from the recipe in its commit.
import {
  type Binding,
  bindDependency,
  checkAdmission,
  checkCapacity,
  checkLinks,
  checkRelations,
  compileAnyPlan,
  declarationOf,
  externalOf,
  FALLBACK_RECIPE,
  type Fleet,
  forTrial,
  hostQuestions,
  isStaticPlan,
  type Recipe,
  recipeFor,
  refusedFaults,
  startKindOf,
} from '@idunn/config';
import { GUESS_MARK, type Outcome, ok } from '@idunn/kernel';
import { withAssumedTools } from '../tools/grants.ts';
import type { Planner } from './planner.ts';
import type { ReleaseServicePorts } from './ports.ts';
import { assumingTools, compileWithTools } from './tools.ts';

const compile: Planner['compile'] = async ({ ports, order, place, inputs, resolved }, signal) => {
  const { fleet, binding: bound, facts } = inputs;
  const parsed = recipeFor(bound.binding, Buffer.from(resolved.recipe, 'base64'), facts.recipePath);
  if (!parsed.ok) return parsed;
  const recipe = parsed.value;
  const providers = await chooseProviders(ports, fleet, recipe.recipe, bound.binding);
  if (!providers.ok) return providers;
  const tried = order.trial && forTrial(bound, recipe, order.trial);
  const planInputs = { ...inputs, recipe, ...tried, providers: providers.value, package: resolved.package };
  const compiled = await compileWithTools(ports, place, planInputs, order, signal);
  return compiled.ok ? ok({ plan: compiled.value, recipe, warnings: [] }) : compiled;
};

const declare: Planner['declare'] = async (ports, bound, resolved) => {
  const [fleet, { binding }] = [ports.fleet(), bound];
  const parsed = recipeFor(binding, Buffer.from(resolved.recipe, 'base64'), resolved.facts.recipePath);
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
  const isCommitted = resolved.facts.recipePath !== FALLBACK_RECIPE;
  const isGuessed =
    recipe.service &&
    isCommitted &&
    [parsed.value, bound].some(({ document }) => `\n${document.text}`.includes(`\n${GUESS_MARK}`));
  const guessed = isGuessed && { guessedIn: resolved.facts.commit };
  return ok({ ...declarationOf(fleet, recipe, binding), external, ...guessed });
};

const checkOf: Planner['checkOf'] = (binding, bytes, file) => {
  const recipe = recipeFor(binding, bytes, file);
  if (!recipe.ok) return recipe;
  return ok((inputs, live) => {
    const dependencies = live?.launch === undefined ? [] : (live.graph?.dependencies ?? []);
    const providers = Object.fromEntries(dependencies.map(({ capability, provider }) => [capability, provider]));
    const planned = compileAnyPlan(
      assumingTools({ ...inputs, recipe: recipe.value, package: live?.package, providers }),
    );
    return planned.ok ? ok(isStaticPlan(planned.value) ? null : startKindOf(planned.value)) : planned;
  });
};

export const recipePlanner: Planner = { mayFreePorts: () => false, compile, declare, checkOf };

/** Chooses the provider of each dependency that the bindings alone do not determine, by capability. */
async function chooseProviders(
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
