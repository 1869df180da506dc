// Finds the providers of a service's dependencies, whether a recipe or a project's binding declares them.
import {
  type AnyPlan,
  bindDependency,
  type Declaration,
  declarationOf,
  externalOf,
  type Fleet,
  relationsIn,
} from '@idunn/config';
import { type Outcome, ok } from '@idunn/kernel';
import type { ReleaseServicePorts } from './ports.ts';

type Documents = Parameters<typeof relationsIn>[0];
/** The provider of each capability. */
type Providers = Record<string, string | null>;

/** The declaration, with the dependencies that the binding satisfies from outside the fleet. */
export function declaredBy(fleet: Fleet, documents: Documents): Declaration {
  const [{ relations }, { binding }] = [relationsIn(documents), documents.binding];
  const external = relations.dependency
    .filter(({ capability }) => externalOf(binding, capability) !== undefined)
    .map((need) => bindDependency(fleet, binding, { ...need, provider: null }));
  return { ...declarationOf(fleet, relations, binding), external };
}

/** Chooses the provider of each dependency that the bindings alone do not determine. */
export async function chooseProviders(
  { bindProvider }: ReleaseServicePorts,
  fleet: Fleet,
  documents: Documents,
): Promise<Outcome<Providers>> {
  const { binding } = documents.binding;
  const providers: Providers = {};
  for (const need of declaredBy(fleet, documents).dependencies) {
    const hasChoice = need.candidates.length > (need.kind === 'optional' ? 0 : 1);
    if (!hasChoice || need.link || bindProvider === undefined || !binding.uses?.includes(need.capability)) continue;
    const bound = await bindProvider(binding.target, need);
    if (!bound.ok) return bound;
    providers[need.capability] = bound.value;
  }
  return ok(providers);
}

export function providersIn(plan: AnyPlan | undefined): Providers {
  const dependencies = plan?.launch === undefined ? [] : (plan.graph?.dependencies ?? []);
  return Object.fromEntries(dependencies.map(({ capability, provider }) => [capability, provider]));
}
