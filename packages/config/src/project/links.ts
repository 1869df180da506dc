// What links and shared networks add to the plan of a Compose project.
import type { Digest } from '@idunn/kernel';
import type { Binding } from '../binding/schema.ts';
import { NO_PORT } from '../model/graph.ts';
import { sharedNetworkGrant, sharedNetworksIn } from '../model/openings.ts';
import type { Plan } from '../model/plan.ts';
import { projectOf } from '../model/project.ts';
import { type AnyPlan, isStaticPlan } from '../model/site.ts';

/** Names the projects that a copy needs beside it (C2). */
export function withProviders(plan: Plan): Plan {
  const project = projectOf(plan.launch);
  const providers = (plan.graph?.dependencies ?? []).flatMap(({ provider, link }) =>
    provider !== null && link?.port === NO_PORT && link.through !== undefined ? provider : [],
  );
  if (project === null || providers.length === 0) return plan;
  return { ...plan, launch: { ...plan.launch, manager: { ...project, providers: [...new Set(providers)] } } };
}

/**
 * Returns the plan for a rollback to `release`, with the networks that the binding shares today. Without them, a
 * rollback would cut off the other projects, and Idunn could restore a snapshot over their writes (P6).
 */
export function withCurrentNetworks(plan: AnyPlan, release: Digest, { compose }: Binding): AnyPlan {
  const project = projectOf(plan.launch);
  if (project === null || isStaticPlan(plan) || plan.state?.project === undefined) return plan;
  const added = sharedNetworksIn(compose?.grants)
    .map(sharedNetworkGrant)
    .filter((grant) => !project.grants.includes(grant));
  if (added.length === 0) return plan;
  return {
    ...plan,
    filesFrom: release,
    launch: { ...plan.launch, manager: { ...project, grants: [...project.grants, ...added].toSorted() } },
    state: { ...plan.state, project: { ...plan.state.project, bypassesRoute: true } },
  };
}
