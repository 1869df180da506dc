import type { RouteMember } from '@idunn/authority';
import type { RouteContract } from '@idunn/config';
import { createTraffic, type RegionTraffic } from '@idunn/daemon';
import type { RouterDriver } from '@idunn/drivers';
import { type Digest, ok } from '@idunn/kernel';
import type { Edge } from '@idunn/region';
import { contractOf, freePort } from '@idunn/router/testing';
import { type Rig, rig, type Scope, value } from './rig.ts';

export const KEY = 'the key of the routers of this region';
const RELEASE: Digest = `sha256:${'1'.repeat(64)}`;

/** A member's router as a real process, and the daemon's port to it. */
export interface Machine extends Rig {
  readonly home: { readonly member: string; readonly address: string };
  readonly traffic: RegionTraffic;
  /** By service. The machines share one loopback, so each has a port of its own for a route. */
  readonly routes: Map<string, RouteContract>;
  readonly heard: { readonly service: string; readonly stamp: number }[];
  /** The port of a daemon that starts later. */
  readonly trafficOn: (router: RouterDriver) => RegionTraffic;
}

export async function machine(scope: Scope, member: string, key = KEY): Promise<Machine> {
  const own = await rig(scope);
  const home = { member, address: `127.0.0.1:${await freePort()}` };
  const routes = new Map<string, RouteContract>();
  const trafficOn = (router: RouterDriver): RegionTraffic =>
    createTraffic({ router, ...home, key, routeOf: (service) => Promise.resolve(ok(routes.get(service) ?? null)) });
  const traffic = trafficOn(own.driver);
  const heard: Machine['heard'] = [];
  traffic.subscribe((news) => heard.push(news));
  value(await traffic.join());
  return { ...own, home, traffic, routes, heard, trafficOn };
}

/** From now on these exchange their stamps. */
export async function introduce(...machines: readonly Machine[]): Promise<void> {
  for (const { traffic } of machines) value(await traffic.setPeers(machines.map(({ home }) => home)));
}

export interface Service {
  readonly name: string;
  contract(on: Machine): RouteContract;
  port(on: Machine): number;
  edge(stamp: number, home: Machine | null, moving?: boolean): Edge;
  /** What the daemon of `on` does when it reads a claim. */
  point(on: Machine, stamp: number, home: Machine | null, moving?: boolean): Promise<void>;
  serve(on: Machine, members: readonly RouteMember[]): Promise<void>;
  /** What a home does with its route when the service leaves. */
  leave(on: Machine, stamp: number): Promise<void>;
}

let services = 0;

/** A service that the first of the machines serves under stamp 1, and the others pass on. */
export async function service(
  machines: readonly [Machine, ...Machine[]],
  member: RouteMember,
  more: Partial<RouteContract> | ((on: Machine) => Promise<Partial<RouteContract>>) = {},
): Promise<Service> {
  const name = `service-${++services}`;
  const contract = (on: Machine): RouteContract => on.routes.get(name) as RouteContract;
  const edge: Service['edge'] = (stamp, home, moving = false) => ({
    service: name,
    stamp,
    release: RELEASE,
    home: home?.home ?? null,
    moving,
  });
  const point: Service['point'] = async (on, ...rest) => void value(await on.traffic.setEdge(edge(...rest)));
  const serve: Service['serve'] = (on, members) => on.serve(contract(on), members, name);
  for (const on of machines) {
    const own = typeof more === 'function' ? await more(on) : more;
    on.routes.set(name, await contractOf({ name, inRegion: true, ...own }));
  }
  await serve(machines[0], [member]);
  for (const on of machines) await point(on, 1, machines[0]);
  return {
    name,
    contract,
    port: (on) => contract(on).listen.port,
    edge,
    point,
    serve,
    async leave(on, stamp) {
      await point(on, stamp, on, true);
      value(await on.driver.hold(name, 60_000));
      await serve(on, []);
    },
  };
}

/** The status of an answer of the router's own, its code and when to come again. */
export const refusalOf = (answer: {
  status: number;
  body: string;
  headers: { 'retry-after'?: string | undefined };
}) => [answer.status, (JSON.parse(answer.body) as { code: string }).code, answer.headers['retry-after']];
