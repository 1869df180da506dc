import type { RouteMember, RouteObservation, RoutePort, RouteState, SharePort } from '@idunn/authority';
import { absent, type Evidence, type Ids, ok, refusal, refused, seen, unknown } from '@idunn/kernel';
import type { Cluster } from '../connection/cluster.ts';
import { LABEL, labelOf, MAIN, ROUTER } from '../names.ts';
import type { KubeService } from '../objects.ts';
import { askThrough } from '../pods/proxy.ts';
import { probeHeaders } from '../pods/serving.ts';
import { isDeleted } from '../pods/status.ts';
import { ensureIngress, type IngressSettings, needsIngress, removeIngress } from './ingress.ts';
import { readOwn } from './own.ts';
import { contractIn, nextGeneration, publishedIn, routeStateOf, type ServiceOrder, serviceOf } from './service.ts';

/** How long one observation waits for the endpoints, and then for its request. The engine repeats it. */
const OBSERVE_MS = 3_000;
const SHOWN_CHARACTERS = 200;

export interface ServiceRouting {
  readonly cluster: Cluster;
  readonly ingress: () => IngressSettings;
  readonly redact: (activation: string, text: string) => Promise<string>;
  readonly ids: Ids;
  readonly shares?: SharePort;
}

/** Serves each route by one Service, whose selector names one activation (K2). It cannot hold or count requests. */
export function createServiceRoutes(routing: ServiceRouting): RoutePort {
  const { cluster, ids, shares } = routing;
  const { api, fleet } = cluster;
  /** The newest stage of each Service. */
  const stages = new Map<string, ServiceOrder & { readonly stage: string; isPublished?: true }>();
  const refuseStale = (why: string) => refused(refusal('route-stage-unknown', why));
  return {
    capabilities: {
      holdsRequests: false,
      countsOpenRequests: false,
      identifiesMember: false,
      protectsOpenRequests: false,
    },
    async read(route) {
      const state = servedBy(cluster, route)?.state;
      return state === undefined ? absent : seen(state);
    },
    async stage(target, contract, [member, ...others]) {
      if (others.length > 0) throw new TypeError('a Service selects one activation');
      const { name } = contract;
      const existing = await readOwn(cluster, 'services', name);
      if (!existing.ok) return existing;
      const before = existing.value;
      if (before && labelOf(before, 'target') !== target && publishedIn(before)?.members.length) {
        const reason = `The Service ${name} serves ${labelOf(before, 'target')}.`;
        return refused(refusal('route-owned-by-another-target', reason));
      }
      const stage = ids.fresh('stage');
      stages.set(name, { stage, fleet, target, contract, member, before });
      return ok({ stage, generation: nextGeneration(before) });
    },
    async publish({ stage }) {
      const order = [...stages.values()].find((staged) => staged.stage === stage);
      if (order?.isPublished) return ok('published');
      if (order === undefined) return refuseStale(`The stage ${stage} is not known.`);
      const { contract, member, before } = order;
      const { name } = contract;
      // The Ingress goes first, because nothing is published again once the selector has moved (I6).
      if (member !== undefined) {
        const ingress = await (needsIngress(contract)
          ? ensureIngress(cluster, order, routing.ingress())
          : removeIngress(cluster, name));
        if (!ingress.ok) return ingress;
      }

      const service = serviceOf(order);
      const written = await (before ? api.patch('services', name, service) : api.create('services', service));
      if (!written.ok) return written;
      if (typeof written.value === 'string') return refuseStale(`The Service ${name} has changed since it was read.`);
      order.isPublished = true;
      await cluster.caughtUp('services', written.value);
      // Ignore a failure to end the share, because a rollout's routers end with their incumbent anyway.
      await shares?.share(contract.name, null);
      return ok('published');
    },
    ...(shares && { share: shares.share.bind(shares), tally: shares.tally.bind(shares) }),
    observe: (route, path, host) => observe(routing, route, path, host),
    async remove(name) {
      stages.delete(name);
      const isGone = (): boolean => {
        const service = cluster.cached('services').get(name);
        return service === undefined || isDeleted(service);
      };
      const removed = await removeIngress(cluster, name);
      const deleted = removed.ok && !isGone() ? await api.delete('services', name) : removed;
      if (!deleted.ok) return deleted;
      await cluster.shows(isGone);
      return ok('removed');
    },
    hold: async () => ok('held'),
    release: async () => ok('released'),
    open: async () => unknown('a Service counts no requests'),
    switchReport: async () => absent,
    subscribe(listener) {
      cluster.onChange((kind, { metadata }) => {
        if (kind !== 'services' || metadata.labels?.[LABEL.process] === ROUTER) return;
        const served = servedBy(cluster, metadata.name);
        // This event makes the engine read its routes again. It restores a deleted route, and reports an edited one.
        if (served === null || served.state.amiss !== undefined) listener({ kind: 'link', state: 'up' });
      });
    },
  };
}

function servedBy(
  cluster: Cluster,
  name: string,
): { readonly service: KubeService; readonly state: RouteState } | null {
  const service = cluster.cached('services').get(name);
  const state = service === undefined || isDeleted(service) ? null : routeStateOf(service);
  return service && state ? { service, state } : null;
}

/** Whether the Service has ready endpoints, and all of them are pods of the member. */
function leadsTo(cluster: Cluster, service: KubeService, { activation }: RouteMember): boolean {
  const target = labelOf(service, 'target');
  const memberPods = new Set(cluster.pods(target, activation).map(({ metadata }) => metadata.name));
  const ready = cluster
    .cached('endpointslices')
    .of(target)
    .filter(({ metadata }) => metadata.labels?.['kubernetes.io/service-name'] === service.metadata.name)
    .flatMap(({ endpoints }) => endpoints ?? [])
    .filter(({ conditions }) => conditions?.ready !== false);
  return ready.length > 0 && ready.every(({ targetRef }) => memberPods.has(targetRef?.name ?? ''));
}

async function observe(
  { cluster, redact }: ServiceRouting,
  name: string,
  path: string | null,
  requestedHost: string | undefined,
): Promise<Evidence<RouteObservation>> {
  const served = servedBy(cluster, name);
  const member = served?.state.members[0];
  if (served === null || member === undefined) return absent;
  if (!(await cluster.until(() => leadsTo(cluster, served.service, member), OBSERVE_MS))) return absent;
  const { incarnation, activation, backend } = member;
  // The API server passes on only HTTP/1.1. For a stream, the endpoints are the evidence.
  if (path === null) return seen({ incarnation, status: null, body: null });

  const host = requestedHost ?? served.state.names[0]?.replace('*', 'idunn');
  // Without the ingress's header, a framework would redirect to https.
  const forwarded = contractIn(served.service)?.tls && { 'x-forwarded-proto': 'https' };
  const headers = probeHeaders({ headers: { ...(host !== undefined && { host }), ...forwarded } }, backend.port);
  const reply = await askThrough(cluster, ['services', `${name}:${MAIN}`], { path, headers }, OBSERVE_MS);

  // A program that speaks only HTTP/2 cannot answer this request, so its silence is reported as a 502. As with any
  // proxy, a 502 is enough unless a certain path must pass.
  const isHttp2 = served.service.spec.ports?.some(({ appProtocol }) => appProtocol !== undefined);
  if (typeof reply === 'string' && !isHttp2) return unknown(reply);
  const { status, text } = typeof reply === 'string' ? { status: 502, text: reply } : reply;
  const body = status < 300 ? null : (await redact(activation, text)).slice(0, SHOWN_CHARACTERS).toWellFormed();
  return seen({ incarnation, status, body });
}
