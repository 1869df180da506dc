// Routes requests to a Compose project's website. Idunn's engine addresses a route member by its activation's endpoint,
// and this wrapper replaces that endpoint with the container's address.
import type { RouteMember, RoutePort } from '@idunn/authority';
import { type Outcome, refusal, refused } from '@idunn/kernel';

export interface ContainerMembers {
  /** The website's address. `null` if the activation is not a project's, and `unknown` until the website is up. */
  readonly backendOf: (activation: string) => RouteMember['backend'] | 'unknown' | null;
  /** Removes the routes of a project's other ports. */
  readonly closePorts: (target: string) => Promise<Outcome<unknown>>;
}

export function withContainers<Port extends RoutePort>(
  routes: Port,
  { backendOf, closePorts }: ContainerMembers,
): Port {
  /**
   * The stages that lack a container's address, by route name. A restart stages its route before its containers exist,
   * so `publish` stages such a route again.
   */
  const incompleteStages = new Map<
    string,
    { readonly stage: string; readonly request: Parameters<RoutePort['stage']> }
  >();
  const lacksAddress = (members: readonly RouteMember[]): boolean =>
    members.some(({ activation }) => backendOf(activation) === 'unknown');
  const withContainerAddress = (member: RouteMember): RouteMember => {
    const backend = backendOf(member.activation);
    return backend === null || backend === 'unknown' ? member : { ...member, backend };
  };

  const stage: RoutePort['stage'] = async (...request) => {
    const [target, contract, members] = request;
    incompleteStages.delete(contract.name);
    const closed = members.length === 0 ? await closePorts(target) : null;
    if (closed?.ok === false) return closed;
    const isIncomplete = lacksAddress(members);
    const staged = await routes.stage(target, contract, members.map(withContainerAddress));
    if (staged.ok && isIncomplete) incompleteStages.set(contract.name, { stage: staged.value.stage, request });
    return staged;
  };

  const publish: RoutePort['publish'] = async (staged) => {
    const incomplete = [...incompleteStages.values()].find((entry) => entry.stage === staged.stage);
    if (incomplete === undefined) return routes.publish(staged);
    const [target, , members] = incomplete.request;
    if (lacksAddress(members))
      return refused(refusal('route-stage-unknown', `The website of ${target} is not up yet.`));
    const restaged = await stage(...incomplete.request);
    return restaged.ok ? routes.publish(restaged.value) : restaged;
  };

  return { ...routes, stage, publish };
}
