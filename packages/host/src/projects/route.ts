// Routes requests to a Compose project's websites. Idunn's engine addresses a route member by its activation's
// endpoint, and this wrapper replaces that endpoint with the containers' addresses.
import type { RouteMember, RoutePort } from '@idunn/authority';
import type { RouteContract } from '@idunn/config';
import { carrierFor } from '@idunn/drivers';
import type { NotedAddress } from '@idunn/drivers/compose';
import { digestJson, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { isOwnAddress } from './port-routes.ts';
import { directWebsites } from './stand-ins.ts';

type Backends = Pick<RouteMember, 'backend' | 'websites' | 'skipsFirstWebsite' | 'transparentWebsites'>;

/**
 * The part of a member that leads to these containers, or `null` if they serve no website. It calls every website
 * transparent that can be, and `withContainers` narrows that.
 */
export function backendsOf({
  website,
  websites,
  reachingClients,
}: {
  readonly website: NotedAddress | null;
  readonly websites?: Readonly<Record<string, NotedAddress>>;
  readonly reachingClients?: readonly string[];
}): Backends | null {
  const transparent = reachingClients && { transparentWebsites: reachingClients };
  if (website !== null) return { backend: website, ...(websites && { websites }), ...transparent };
  // Every member has a backend, even if the router sends nothing there.
  const [backend] = Object.values(websites ?? {});
  return backend === undefined || websites === undefined
    ? null
    : { backend, websites, skipsFirstWebsite: true, ...transparent };
}

function narrowed({ transparentWebsites: possible = [], ...addresses }: Backends, to: readonly string[]): Backends {
  const transparentWebsites = possible.filter((name) => to.includes(name));
  return { ...addresses, ...(transparentWebsites.length > 0 && { transparentWebsites }) };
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
  /** Returns whether the router can connect from its clients' addresses. */
  readonly setUpStandIns: () => Promise<boolean>;
}

export function withContainers<Port extends RoutePort>(
  routes: Port,
  { backendOf, serveCanary, closePorts, openWaitingPorts, setUpStandIns }: ContainerMembers,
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

  async function withContainerAddress(member: RouteMember, contract: RouteContract): Promise<RouteMember> {
    const backends = backendOf(member.activation);
    if (backends === null || backends === 'unknown') return member;
    // Only the built-in router connects from stand-ins.
    const wanted = narrowed(backends, carrierFor(contract) === 'router' ? directWebsites(contract) : []);
    const isPossible = wanted.transparentWebsites === undefined || (await setUpStandIns());
    return { ...member, ...(isPossible ? wanted : narrowed(backends, [])) };
  }

  const stage: RoutePort['stage'] = async (...request) => {
    const [target, contract, members] = request;
    incompleteStages.delete(contract.name);
    const closed = members.length === 0 ? await closePorts(target) : null;
    if (closed?.ok === false) return closed;
    const isIncomplete = lacksAddress(members);
    const complete = await Promise.all(members.map((member) => withContainerAddress(member, contract)));
    let staged = await routes.stage(target, contract, complete);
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
    if (order === null || canary === null) return (await routes.share?.(route, order)) ?? ok('shared');
    const served = await routes.read(route);
    if (served.kind === 'unknown') return refused(refusal('evidence-unknown', served.because));
    // A share is renewed often, so this relies on the stand-ins that the incumbent has.
    const direct = served.kind === 'seen' ? served.value.members.flatMap((one) => one.transparentWebsites ?? []) : [];
    const backends = backendsOf(canary);
    const candidate = { ...order.candidate, ...(backends && narrowed(backends, direct)) };
    return (await routes.share?.(route, { ...order, candidate })) ?? ok('shared');
  };

  return { ...routes, stage, publish, ...(routes.share && { share }) };
}
