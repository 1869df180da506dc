import type { RouteMember, RouteObservation, RoutePort, RouteState, Staged } from '@idunn/authority';
import { absent, type Evidence, type Outcome, ok, refusal, refused, seen } from '@idunn/kernel';
import type { Clients } from '../world/clients.ts';
import { ELSEWHERE } from '../world/sources.ts';
import type { Route, StagedRoute, World } from '../world/world.ts';
import type { EngineInstance } from './engine-instance.ts';
import { denied } from './false-replies.ts';

const LISTEN = { host: '127.0.0.1', port: 8_000 };

/**
 * The simulated proxy. It stages and publishes routes, holds requests for a limited time, and reports what it serves.
 */
export function fakeRoute(world: World, instance: EngineInstance, clients: ReadonlyMap<string, Clients>): RoutePort {
  let turn = 0;
  const routeOf = (name: string): Route => {
    const known = world.routes.get(name);
    if (known !== undefined) return known;
    const made: Route = {
      members: [],
      served: null,
      generation: 0,
      holdUntilMs: 0,
      held: [],
      report: { held: 0, failed: 0, longestHoldMs: 0 },
      isTold: false,
    };
    world.routes.set(name, made);
    return made;
  };
  const letGo = (name: string): void => {
    const route = routeOf(name);
    route.holdUntilMs = 0;
    clients.get(name)?.released(route);
  };
  /** Only one snapshot is staged at a time. A newer one replaces it. */
  const stage = (name: string, members: readonly RouteMember[]): Outcome<Staged> => {
    const id = `stage-${world.nextStage}`;
    world.nextStage += 1;
    const route = routeOf(name);
    world.staged.set(name, { stage: id, members });
    return ok({ stage: id, generation: route.generation + 1 });
  };
  const serve = (name: string, { stage, members }: StagedRoute): void => {
    const route = routeOf(name);
    route.served = stage;
    route.members = members;
    route.generation += 1;
    world.ledger.note({ kind: 'routed', activations: members.map(({ activation }) => activation) });
    world.traffic.published(name);
    letGo(name);
  };
  /** A lagging proxy serves the latest accepted snapshot, at the time when the first would have taken effect. */
  const accept = (name: string, staged: StagedRoute): void => {
    if (world.proxyLagMs === 0) return serve(name, staged);
    const isLate = world.accepted.has(name);
    world.accepted.set(name, staged);
    if (isLate) return;
    world.time.after(world.proxyLagMs, () => {
      const newest = world.accepted.get(name) ?? staged;
      world.accepted.delete(name);
      serve(name, newest);
    });
  };
  const publish = (id: string): Outcome<'published'> => {
    if ([...world.routes.values()].some(({ served }) => served === id)) return ok('published');
    if ([...world.accepted.values()].some(({ stage }) => stage === id)) return ok('published');
    const [name, staged] = [...world.staged].find((entry) => entry[1].stage === id) ?? [];
    if (name === undefined || staged === undefined)
      return refused(refusal('route-stage-unknown', `There is no ${id}.`));
    world.staged.delete(name);
    accept(name, staged);
    return ok('published');
  };
  return {
    capabilities: { holdsRequests: true, countsOpenRequests: true, identifiesMember: true },
    read: (name) =>
      instance.look((): Evidence<RouteState> => {
        const route = world.routes.get(name);
        if (route === undefined) return absent;
        const { generation, members } = route;
        return seen({
          route: name,
          generation,
          listen: LISTEN,
          protocol: 'http',
          names: [],
          certificates: [],
          members,
        });
      }, garbled),
    stage: (_target, contract, members) =>
      instance.effect('stage-route', (): Outcome<Staged> => stage(contract.name, members), {
        lies: { claimed: () => ok({ stage: 'no stage', generation: 0 }), denied },
        far: true,
      }),
    hold: (name, termMs) =>
      instance.effect(
        'hold-route',
        (): Outcome<'held'> => {
          const route = routeOf(name);
          if (route.isTold) route.report = { held: 0, failed: 0, longestHoldMs: 0 };
          if (route.isTold || route.heldSinceMs === undefined) route.heldSinceMs = world.time.nowMs;
          route.isTold = false;
          route.holdUntilMs = world.time.monotonicMs + termMs;
          return ok('held');
        },
        { lies: { claimed: () => ok('held'), denied }, far: true },
      ),
    release: (name) =>
      instance.effect(
        'release-route',
        (): Outcome<'released'> => {
          letGo(name);
          routeOf(name).isTold = true;
          return ok('released');
        },
        { lies: { claimed: () => ok('released'), denied }, far: true },
      ),
    publish: ({ stage }) =>
      instance.effect('publish-route', (): Outcome<'published'> => publish(stage), {
        lies: { claimed: () => ok('published'), denied },
        far: true,
      }),
    observe: (name) =>
      instance.effect(
        'observe-route',
        (): Evidence<RouteObservation> => {
          const { members } = routeOf(name);
          const member = members[(turn += 1) % members.length];
          const process = world.processes.get(member?.activation ?? '');
          if (member === undefined || process?.alive !== true) return absent;
          const { incarnation } = member;
          return process.behaviour === 'redirects-for-ever'
            ? seen({ incarnation, status: 301, body: 'moved to /login' })
            : seen({ incarnation, status: 200, body: null });
        },
        { lies: { garbled: () => seen({ ...ELSEWHERE, status: 200, body: null }) } },
      ),
    open: (_name, incarnation) =>
      instance.look(
        () => {
          const open = [...world.processes.values()]
            .filter(({ activation }) => activation.incarnation === incarnation)
            .reduce((sum, process) => sum + process.open, 0);
          return seen(open);
        },
        () => seen(7),
      ),
    remove: (name) =>
      instance.effect('remove-route', () => {
        world.routes.delete(name);
        world.traffic.end(name, 'removed');
        return ok('removed' as const);
      }),
    share: (name, order) =>
      instance.effect(
        'share-route',
        (): Outcome<'shared'> => {
          if (order !== null && !world.routes.has(name)) return denied();
          world.traffic.set(name, order);
          return ok('shared');
        },
        { lies: { claimed: () => ok('shared'), denied }, far: true },
      ),
    tally: (name) =>
      instance.read(() => {
        const tally = world.traffic.tally(name);
        return tally === null ? absent : seen(tally);
      }),
    switchReport: (name, withinMs) =>
      instance.read(() => {
        const route = routeOf(name);
        if (withinMs !== undefined && world.time.nowMs - (route.heldSinceMs ?? -Infinity) > withinMs) return absent;
        route.isTold = true;
        return seen({ ...route.report });
      }),
  };
}

/** Reports a different member from the one that is served. */
const garbled = (state: Evidence<RouteState>): Evidence<RouteState> =>
  state.kind === 'seen'
    ? seen({ ...state.value, members: [{ ...ELSEWHERE, backend: { host: '127.0.0.1', port: 1 } }] })
    : state;
