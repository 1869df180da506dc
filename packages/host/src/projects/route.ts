// Routes requests to a Compose project's websites. Idunn's engine addresses a route member by its activation's
// endpoint, and this wrapper replaces that endpoint with the containers' addresses.
import type { RouteMember, RoutePort } from '@idunn/authority';
import type { NotedAddress } from '@idunn/drivers/compose';
import { digestJson, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { isOwnAddress } from './port-routes.ts';

type Backends = Pick<RouteMember, 'backend' | 'websites' | 'skipsFirstWebsite'>;

/** The part of a member that leads to these containers, or `null` if they serve no website. */
export function backendsOf({
  website,
  websites,
}: {
  readonly website: NotedAddress | null;
  readonly websites?: Readonly<Record<string, NotedAddress>>;
}): Backends | null {
  if (website !== null) return { backend: website, ...(websites && { websites }) };
  // Every member has a backend, even if the router sends nothing there.
  const [backend] = Object.values(websites ?? {});
  return backend === undefined || websites === undefined ? null : { backend, websites, skipsFirstWebsite: true };
}

export interface ContainerMembers {
  /** The websites' addresses. `null` if the activation is not a project's, and `unknown` until its start has ended. */
  readonly backendOf: (activation: string) => Backends | 'unknown' | null;
  /**
   * Starts the canary of a project's activation, and returns its addresses, or what its start waits for. `null` if the
   * activation is not a project's.
   */
  readonly serveCanary: (activation: string) => Promise<Parameters<typeof backendsOf>[0] | string | null>;
  /** Removes the routes of a project's other ports. */
  readonly closePorts: (target: string) => Promise<Outcome<unknown>>;
  /** Opens the ports whose address a website has just left. */
  readonly openWaitingPorts: () => Promise<void>;
}

export function withContainers<Port extends RoutePort>(
  routes: Port,
  { backendOf, serveCanary, closePorts, openWaitingPorts }: ContainerMembers,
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
    const backends = backendOf(member.activation);
    return backends === null || backends === 'unknown' ? member : { ...member, ...backends };
  };

  const stage: RoutePort['stage'] = async (...request) => {
    const [target, contract, members] = request;
    incompleteStages.delete(contract.name);
    const closed = members.length === 0 ? await closePorts(target) : null;
    if (closed?.ok === false) return closed;
    const isIncomplete = lacksAddress(members);
    let staged = await routes.stage(target, contract, members.map(withContainerAddress));
    // A published port becomes a website. It keeps its address until the end of the start, which removes its route.
    if (!staged.ok && isIncomplete && isOwnAddress(target, staged.refusal))
      staged = ok({
        stage: `postponed-${digestJson([target, members.map(({ activation }) => activation)])}`,
        generation: 1,
      });
    if (staged.ok && isIncomplete) incompleteStages.set(contract.name, { stage: staged.value.stage, request });
    return staged;
  };

  const publishComplete: RoutePort['publish'] = async (staged) => {
    const incomplete = [...incompleteStages.values()].find((entry) => entry.stage === staged.stage);
    if (incomplete === undefined) return routes.publish(staged);
    const [target, , members] = incomplete.request;
    if (lacksAddress(members))
      return refused(refusal('route-stage-unknown', `The website of ${target} is not up yet.`));
    const restaged = await stage(...incomplete.request);
    return restaged.ok ? routes.publish(restaged.value) : restaged;
  };

  const publish: RoutePort['publish'] = async (staged) => {
    const published = await publishComplete(staged);
    if (published.ok) await openWaitingPorts();
    return published;
  };

  const share: NonNullable<RoutePort['share']> = async (route, order) => {
    const canary = order && (await serveCanary(order.candidate.activation));
    if (typeof canary === 'string') return refused(refusal('evidence-unknown', canary));
    const withCanary = order && canary ? { ...order, candidate: { ...order.candidate, ...backendsOf(canary) } } : order;
    return (await routes.share?.(route, withCanary)) ?? ok('shared');
  };

  return { ...routes, stage, publish, ...(routes.share && { share }) };
}
