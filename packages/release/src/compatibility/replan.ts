import {
  type AnyPlan,
  type BindingDocument,
  compileAnyPlan,
  type Fleet,
  hostQuestions,
  outlineIn,
  recipeFor,
} from '@idunn/config';
import { type Refusal, seen } from '@idunn/kernel';
import type { HostPort } from '../ports/host-port.ts';
import { assumingTools } from '../service/tools.ts';

/**
 * Why this version would refuse to plan the live commit again, or `null`. It changes nothing, and takes the source, the
 * signer and the providers from the live plan. Without `host`, the service runs elsewhere and only its recipe is read.
 */
export async function whyNotReplanned(
  fleet: Fleet,
  bound: BindingDocument,
  live: { readonly plan: AnyPlan; readonly recipe: Uint8Array },
  host: HostPort | null,
): Promise<Refusal | null> {
  const { plan } = live;
  const recipe = recipeFor(bound.binding, live.recipe, plan.source.recipePath);
  if (!recipe.ok) return recipe.refusal;
  if (host === null) return null;
  const dependencies = plan.launch === undefined ? [] : (plan.graph?.dependencies ?? []);
  // In a region, the values of secrets may have come from another machine.
  const carried = bound.binding.region === undefined ? [] : Object.keys(bound.binding.secret);
  const planned = compileAnyPlan(
    assumingTools({
      fleet,
      machine: plan.machine,
      binding: bound,
      recipe: recipe.value,
      facts: plan.source,
      package: plan.package,
      project: outlineIn(plan),
      providers: Object.fromEntries(dependencies.map(({ capability, provider }) => [capability, provider])),
      hostFacts: { ...(await host.look(hostQuestions(fleet, bound))), signer: seen(plan.signer), carried },
    }),
  );
  return planned.ok ? null : planned.refusal;
}
