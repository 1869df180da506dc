// What links and shared networks add to the plan of a Compose project.
import { type Digest, type Refusal, refusal } from '@idunn/kernel';
import type { Binding } from '../binding/schema.ts';
import { isLoopback, linkNameOf, NO_PORT, type PlannedDependency } from '../model/graph.ts';
import { sharedNetworkGrant, sharedNetworksIn } from '../model/openings.ts';
import type { Plan, ProjectContract } from '../model/plan.ts';
import { projectOf } from '../model/project.ts';
import { type AnyPlan, isStaticPlan } from '../model/site.ts';

/** Whether a project's containers call a dependency through a relay. They call other outside servers directly. */
export const isRelayed = ({ provider, address }: PlannedDependency): boolean =>
  address !== undefined && (provider !== null || isLoopback(address.host));

/**
 * Why a project's containers could not call the provider of a dependency, or `null`. They may do so by its name without
 * any placeholder, so a missing address is a fault by itself, unless a link leads to that provider.
 */
export function whyUnreached(
  { target, launch }: Plan,
  need: PlannedDependency,
  { link = {}, node }: Binding,
  provider: Binding | undefined,
): Refusal | null {
  const [project, host] = [projectOf(launch), linkNameOf(need.capability)];
  if (project === null) return null;
  if (isRelayed(need) && project.services.some(({ name }) => name.toLowerCase() === host.toLowerCase())) {
    const reason = `${target} has a container ${host}, and would call the provider of ${need.capability} by that name.`;
    const remedy = `Rename the container. If the provider replaces it, run idunn up ${target} --leave-out ${host}.`;
    return refusal('compose-invalid', reason, { remedy });
  }

  if (provider === undefined || need.address !== undefined) return null;
  if (Object.values(link).some(({ service }) => service === provider.target)) return null;
  const name = provider.target;
  const remedy =
    provider.node === node
      ? `Give ${name} a [route]. Or link to a port that it publishes: idunn up ${target} --link NAME=${name}:PORT.`
      : `Let the [route] of ${name} listen on an address that ${node} can reach, or run both on one machine.`;
  const reason = `${target} gets ${need.capability} from ${name}, which has no address that its containers can reach.`;
  return refusal('provider-missing', reason, { remedy });
}

/** A relay is only in the project's own networks. */
export function unrelayedWarnings({ launch }: Plan, { grants }: ProjectContract): readonly string[] {
  const names = launch.links?.map(({ name }) => name) ?? [];
  if (names.length === 0 || !grants.some((grant) => /^(?:host:network$|external-network:)/.test(grant))) return [];
  return [
    `A container on the machine’s network, or only in external networks, cannot call ${names.join(', ')} by name. ` +
      'If such a container needs that, put it into the project’s default network.',
  ];
}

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
