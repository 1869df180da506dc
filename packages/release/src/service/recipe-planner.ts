// Plans a service or a site from the recipe in its commit.
import {
  checkAdmission,
  checkCapacity,
  checkLinks,
  checkRelations,
  compileAnyPlan,
  FALLBACK_RECIPE,
  forTrial,
  hostQuestions,
  isStaticPlan,
  recipeFor,
  refusedFaults,
  startKindOf,
} from '@idunn/config';
import { GUESS_MARK, ok, refused } from '@idunn/kernel';
import { withAssumedTools } from '../tools/grants.ts';
import type { Planner } from './planner.ts';
import { chooseProviders, declaredBy, providersIn } from './relations.ts';
import { whyStagingAsks } from './staging-network.ts';
import { assumingTools, compileWithTools } from './tools.ts';

const compile: Planner['compile'] = async ({ ports, order, place, inputs, resolved }, signal) => {
  const { fleet, binding: bound, facts } = inputs;
  const parsed = recipeFor(bound.binding, Buffer.from(resolved.recipe, 'base64'), facts.recipePath);
  if (!parsed.ok) return parsed;
  const recipe = parsed.value;
  const providers = await chooseProviders(ports, fleet, { recipe, binding: bound });
  if (!providers.ok) return providers;
  const tried = order.trial && forTrial(bound, recipe, order.trial);
  const planInputs = { ...inputs, recipe, ...tried, providers: providers.value, package: resolved.package };
  const compiled = await compileWithTools(ports, place, planInputs, order, signal);
  if (!compiled.ok) return compiled;
  const question = whyStagingAsks(bound.binding, compiled.value);
  // The files that serve must be able to start again without an answer.
  if (question !== null && (await ports.served(bound.binding.target))?.plan.source.tree !== facts.tree)
    return refused(question);
  return ok({ plan: compiled.value, recipe, warnings: [] });
};

const declare: Planner['declare'] = async (ports, bound, resolved) => {
  const [fleet, { binding }] = [ports.fleet(), bound];
  const parsed = recipeFor(binding, Buffer.from(resolved.recipe, 'base64'), resolved.facts.recipePath);
  if (!parsed.ok) return parsed;

  const [{ recipe }, documents] = [parsed.value, { recipe: parsed.value, binding: bound }];
  // A remote machine's capacity is checked at planning instead, so a silent machine does not block ordering.
  const checksCapacity = Object.keys(recipe.capacity).length > 0 && binding.node === ports.machine;
  const faults = [
    ...checkRelations(documents),
    ...checkLinks(fleet, documents),
    // The recipe's runners are left out of this check, because a binding with prebuilt artifacts allows none.
    ...checkAdmission({ ...parsed.value, recipe: { ...recipe, runner: {} } }, withAssumedTools(recipe, bound)),
    ...(checksCapacity ? checkCapacity(parsed.value, bound, await ports.host.look(hostQuestions(fleet, bound))) : []),
  ];
  if (faults.length > 0) return refusedFaults(faults);

  // Guesses count only in a committed recipe. A recipe from the dashboard is stored in the binding: the dashboard has
  // already shown its guesses, and no command could run a trial on them.
  const isCommitted = resolved.facts.recipePath !== FALLBACK_RECIPE;
  const isGuessed =
    recipe.service &&
    isCommitted &&
    [parsed.value, bound].some(({ document }) => `\n${document.text}`.includes(`\n${GUESS_MARK}`));
  const guessed = isGuessed && { guessedIn: resolved.facts.commit };
  return ok({ ...declaredBy(fleet, documents), ...guessed });
};

const checkOf: Planner['checkOf'] = (binding, bytes, file) => {
  const recipe = recipeFor(binding, bytes, file);
  if (!recipe.ok) return recipe;
  return ok((inputs, live) => {
    const planned = compileAnyPlan(
      assumingTools({ ...inputs, recipe: recipe.value, package: live?.package, providers: providersIn(live) }),
    );
    return planned.ok ? ok(isStaticPlan(planned.value) ? null : startKindOf(planned.value)) : planned;
  });
};

export const recipePlanner: Planner = { mayFreePorts: () => false, compile, declare, checkOf };
