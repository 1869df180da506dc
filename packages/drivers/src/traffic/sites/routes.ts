import type { RouteMember, RouteObservation, RoutePort } from '@idunn/authority';
import type { RouteContract, StaticPlan } from '@idunn/config';
import {
  absent,
  digestJson,
  type Evidence,
  messageOf,
  type Outcome,
  ok,
  refusal,
  refused,
  seen,
  type Timers,
  Turns,
} from '@idunn/kernel';
import type { FileServer } from './file-server.ts';
import { isFileServer, OBSERVATION } from './protocol.ts';
import { type RoutedSite, SiteRouteStore } from './route-store.ts';

export interface SiteRoutesOptions {
  readonly bookFile: string;
  readonly server: FileServer;
  readonly port: Pick<RoutePort, 'read' | 'stage' | 'publish' | 'observe' | 'remove' | 'drain' | 'subscribe'>;
  readonly timers: Timers;
  readonly log: (text: string) => void;
}

const RETRY_MS = { first: 100, most: 5_000 } as const;

/**
 * Keeps the running file server as the only member of each site's route. Switching a site's symlink to a new release
 * does not change the route.
 */
export class SiteRoutes {
  readonly #options: SiteRoutesOptions;
  readonly #store: SiteRouteStore;
  readonly #turns = new Turns();
  /** For each target, the function that cancels its pending retry. */
  readonly #retries = new Map<string, () => void>();
  /** The last known activation of the file server. When it changes, all routes are published again. */
  #followed: string | null = null;
  #isClosed = false;

  constructor(options: SiteRoutesOptions) {
    this.#options = options;
    this.#store = new SiteRouteStore(options.bookFile);
    options.server.link.onStanding(() => {
      const activation = options.server.hello?.activation ?? this.#followed;
      if (activation === this.#followed) return;
      this.#followed = activation;
      this.resume();
    });
    // Publish the routes again on each connection, because a router may come back without them.
    options.port.subscribe?.((event) => event.kind === 'link' && event.state === 'up' && this.resume());
  }

  /** The route that a target's site has. */
  routeOf(target: string): RouteContract | null {
    const sites = this.#store.read();
    return sites.ok ? (sites.value.get(target)?.route ?? null) : null;
  }

  /**
   * Points every recorded route at the running server, retrying forever (I9). Starts no server if there are no routes.
   */
  resume(): void {
    const sites = this.#store.read();
    if (!sites.ok) this.#options.log(sites.refusal.reason);
    else for (const target of sites.value.keys()) void this.#repair(target, RETRY_MS.first);
  }

  /**
   * Checks that the file server can read the release and that the route can be published. Changes nothing that is
   * served.
   */
  check(plan: StaticPlan, directory: string): Promise<Outcome<'fit'>> {
    const { server, port } = this.#options;
    const { target, route, site } = plan;
    if (route === null) return Promise.resolve(ok('fit'));
    return this.#turns.take(target, async () => {
      const reached = await server.ask('reach', { directory, link: site.currentLink });
      if (!reached.ok) return reached;
      const recorded = this.routeOf(target);
      if (recorded !== null && digestJson(recorded) === digestJson(route)) return ok('fit');

      const read = await port.read(route.name);
      if (read.kind === 'unknown') return refused(refusal('route-unreadable', read.because));
      if (read.kind === 'seen' && hasService(read.value.members)) return refuseTakenRoute(route);
      const staged = await port.stage(target, route, []);
      // Remove a new route again, so that a first deployment that ends before its flip does not keep the address.
      const removed = staged.ok && read.kind === 'absent' ? await port.remove(route.name) : staged;
      return removed.ok ? ok('fit') : removed;
    });
  }

  serve({ target, route, site, drainMs }: StaticPlan): Promise<Outcome<{ readonly served: string | null }>> {
    return this.#turns.take(target, async () => {
      const withdrawn = this.routeOf(target)?.name === route?.name ? null : await this.#withdraw(target);
      if (withdrawn?.ok === false) return withdrawn;
      if (route === null) return ok({ served: null });

      const routed = { target, link: site.currentLink, route, drainMs };
      const written = await this.#store.write(target, routed);
      const member = written.ok ? await this.#publish(routed) : written;
      if (!member.ok) {
        void this.#repair(target, RETRY_MS.first);
        return member;
      }

      const observed = await this.#options.port.observe(route.name, OBSERVATION.path(member.value.activation));
      const served = releaseIn(observed);
      if (served.kind === 'seen') return ok({ served: served.value });
      const response =
        observed.kind === 'seen' ? `it answers ${observed.value.status} ${observed.value.body}` : 'it is gone';
      const why = served.kind === 'unknown' ? served.because : response;
      return refused(refusal('site-not-served', `Route ${route.name} does not answer from the link: ${why}.`));
    });
  }

  /** The release from which a request through the route is served. */
  async served({ route }: StaticPlan): Promise<Evidence<string>> {
    if (route === null) return absent;
    const { port } = this.#options;
    const read = await port.read(route.name);
    if (read.kind !== 'seen') return read;
    const member = read.value.members.find(({ activation }) => isFileServer(activation));
    if (member === undefined || member.absent !== undefined) return absent;
    return releaseIn(await port.observe(route.name, OBSERVATION.path(member.activation)));
  }

  withdraw(target: string): Promise<Outcome<'withdrawn'>> {
    return this.#turns.take(target, () => this.#withdraw(target));
  }

  close(): void {
    this.#isClosed = true;
    for (const cancelRetry of this.#retries.values()) cancelRetry();
  }

  /** Deletes the record last, because it identifies the target's route. */
  async #withdraw(target: string): Promise<Outcome<'withdrawn'>> {
    const { server, port } = this.#options;
    const route = this.routeOf(target);
    const removed = route === null ? null : await port.remove(route.name);
    if (removed?.ok === false) return removed;
    if (server.hello !== null) await server.ask('forget', { target });
    const written = await this.#store.write(target, null);
    return written.ok ? ok('withdrawn') : written;
  }

  /** Publishes the target's recorded route. After a failure, retries in `waitMs`, and doubles the wait each time. */
  async #repair(target: string, waitMs: number): Promise<void> {
    const { timers, log } = this.#options;
    const failure = await this.#turns
      .take(target, async () => {
        const sites = this.#store.read();
        const site = sites.ok && !this.#isClosed ? sites.value.get(target) : undefined;
        const published = site === undefined ? null : await this.#publish(site);
        return published?.ok === false ? published.refusal.reason : null;
      })
      .catch(messageOf);

    this.#retries.get(target)?.();
    this.#retries.delete(target);
    if (failure === null || this.#isClosed) return;
    if (waitMs < RETRY_MS.most) log(`The site ${target} is not served yet. ${failure}`);
    const retry = (): void => void this.#repair(target, Math.min(2 * waitMs, RETRY_MS.most));
    this.#retries.set(target, timers.after(waitMs, retry));
  }

  async #publish({ target, link, route, drainMs }: RoutedSite): Promise<Outcome<RouteMember>> {
    const { server, port } = this.#options;
    // The file server strips the prefix itself, because behind a proxy that strips it, /app and /app/ look the same.
    const { stripPrefix, ...unstripped } = route;
    const serving = await server.ask('serve', { target, link, prefixes: (stripPrefix && route.prefixes) ?? [] });
    if (!serving.ok) return serving;

    const { activation } = serving.value;
    const backend = { host: '127.0.0.1', port: serving.value.port };
    // The incarnation includes a digest of the route's contract and backend. If the router already has a member with
    // this incarnation, nothing needs publishing.
    const incarnation = `${target}@${digestJson({ route, activation, backend })}` as const;
    const member = { incarnation, activation, backend };

    const read = await port.read(route.name);
    const oldMembers = read.kind === 'seen' ? read.value.members : [];
    if (oldMembers.some((one) => one.incarnation === incarnation)) return ok(member);
    // Restored records may have given the route back to a service.
    if (hasService(oldMembers)) return refuseTakenRoute(route);

    const staged = await port.stage(target, unstripped, [member]);
    const published = staged.ok ? await port.publish(staged.value) : staged;
    if (!published.ok) return published;
    for (const one of oldMembers) await port.drain?.(route.name, one.incarnation, drainMs);
    return ok(member);
  }
}

const hasService = (members: readonly RouteMember[]): boolean => members.some((one) => !isFileServer(one.activation));

const refuseTakenRoute = ({ name }: RouteContract): Outcome<never> =>
  refused(refusal('site-route-taken', `A service is the member of route ${name}.`));

function releaseIn(observed: Evidence<RouteObservation>): Evidence<string> {
  if (observed.kind !== 'seen') return observed;
  const { status, body } = observed.value;
  return status === OBSERVATION.status && body ? seen(body) : absent;
}
