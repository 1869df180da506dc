import { join } from 'node:path';
import type { CertificateState, RouteState, Staged } from '@idunn/authority';
import type { ListenAddress, NginxSettings } from '@idunn/config';
import {
  absent,
  type Evidence,
  messageOf,
  type Outcome,
  ok,
  refusal,
  refused,
  seen,
  Turns,
  unknown,
} from '@idunn/kernel';
import { syncPath, writeDurably } from '@idunn/release';
import type { Snapshot } from '@idunn/router';
import { readOwnIfThere, unlinkIfThere } from '@idunn/system/files';
import { NGINX_HTTP, nginxCapabilities } from '../proxies/capabilities.ts';
import type { ProxyDriver, ProxyOptions } from '../proxies/port.ts';
import {
  type ProxyRoutes,
  readRoutes,
  recordOf,
  routeStateOf,
  servedIn,
  withoutRoute,
  withPublished,
  withStaged,
  writeRoutes,
} from '../proxies/records.ts';
import { connectionsTo, isStopped, servedCertificates } from './ask.ts';
import { Fragments } from './fragments.ts';
import { Holds } from './holds.ts';
import { makeOpenDirectory, pointAtMember, removeLinks } from './links.ts';
import { nginxPlaces } from './places.ts';
import { observeRoute, readRoute } from './reading.ts';
import { type Rendered, render } from './render.ts';

/** Minimum time between two reloads of a lagging nginx, and between two handshakes for a certificate. */
const AGAIN_MS = 10_000;
/** Number of former members kept per route, so that their requests can still be counted. */
const REMEMBERED = 32;
const NO_FRAGMENTS: Rendered = { digest: '', http: null, stream: null };

/** The route records define what is published. Links and fragments are updated to match, also after a crash. */
export async function createNginxDriver(options: ProxyOptions, settings: NginxSettings): Promise<ProxyDriver> {
  const { directory, clock, timers, ids, log } = options;
  const places = nginxPlaces(options.fleet, settings);
  const [routesFile, tokenFile] = [join(directory, 'routes.json'), join(directory, 'token')];
  // Observations bypass holds and prefixes, so they need this token, which keeps other clients from sending them.
  const token = readOwnIfThere(tokenFile) ?? ids.fresh('observe');
  await writeDurably(tokenFile, token, 0o600);
  const [fragments, holds, turns] = [new Fragments(places, timers), new Holds(places, options), new Turns()];
  const formerMembers = new Map<string, { incarnation: string; backend: ListenAddress }[]>();
  const certificates = new Map<string, { stage: string; atMs: number; states: readonly CertificateState[] }>();
  let table = readRoutes(routesFile);
  let repairAtMs = 0;
  let publishing: Promise<unknown> = Promise.resolve();

  const servedOf = (route: string): Snapshot | null =>
    table.ok ? (recordOf(table.value, route)?.served ?? null) : null;
  const rendered = (routes: ProxyRoutes): Rendered =>
    routes.routes.length === 0 ? NO_FRAGMENTS : render(places, servedIn(routes), token);

  /** All routes share the fragments, so their changes are serialized. */
  const change = <T>(act: (current: ProxyRoutes) => Promise<Outcome<T>>): Promise<Outcome<T>> =>
    turns.take('', async () => {
      if (!table.ok) table = readRoutes(routesFile);
      if (!table.ok) return table;
      return act(table.value).catch((error: unknown) => {
        if (error instanceof TypeError) throw error;
        return refused(refusal('nginx-files-unusable', `${messageOf(error)}.`));
      });
    });

  async function saveRoutes(next: ProxyRoutes): Promise<Outcome<'written'>> {
    const written = await writeRoutes(routesFile, next);
    if (written.ok) table = ok(next);
    return written;
  }

  /** Makes nginx serve the published routes. Only a new publication overwrites a file that was edited by hand. */
  async function applyRoutes(current: ProxyRoutes): Promise<Outcome<'adopted' | 'edited'>> {
    const moved = servedIn(current).filter((snapshot) => pointAtMember(places, snapshot));
    if (moved.length > 0) await syncPath(places.links);
    return fragments.edited() === null ? fragments.adopt(rendered(current)) : ok('edited');
  }

  /**
   * Whether the route has no members and nginx is stopped. Such a change succeeds, so that a target can be taken down:
   * nginx later starts without the member.
   */
  const isEmptyAndOff = async ({ contract, members }: Snapshot): Promise<boolean> =>
    members.length === 0 && isStopped(places, contract);

  const unlessOff = async <T>(snapshot: Snapshot, outcome: Outcome<T>): Promise<Outcome<T | 'off'>> =>
    !outcome.ok && outcome.refusal.code === 'proxy-unreachable' && (await isEmptyAndOff(snapshot))
      ? ok('off')
      : outcome;

  /** An edited fragment blocks only a new build. A service can always be restarted or taken down (I9). */
  function bringsNewBuild(current: ProxyRoutes, { contract, members }: Snapshot): boolean {
    const { served, staged } = recordOf(current, contract.name) ?? {};
    const known = [...(served?.members ?? []), ...(staged?.members ?? []), ...(formerMembers.get(contract.name) ?? [])];
    return members.some(({ incarnation }) => !known.some((member) => member.incarnation === incarnation));
  }

  async function repair(): Promise<void> {
    if (clock.monotonicMs() < repairAtMs) return;
    repairAtMs = clock.monotonicMs() + AGAIN_MS;
    const repaired = await change((current) => {
      for (const { route } of current.routes) if (!holds.isHeld(route)) holds.end(route);
      return applyRoutes(current);
    });
    if (!repaired.ok) log(repaired.refusal.reason);
  }
  const repairSoon = (): void => void repair().catch((error: unknown) => log(messageOf(error)));

  async function certificatesOf({ contract, stage }: Snapshot): Promise<readonly CertificateState[]> {
    const cached = certificates.get(contract.name);
    if (cached?.stage === stage && clock.monotonicMs() < cached.atMs + AGAIN_MS) return cached.states;
    const states = await servedCertificates(contract);
    certificates.set(contract.name, { stage, atMs: clock.monotonicMs(), states });
    return states;
  }

  async function read(route: string): Promise<Evidence<RouteState>> {
    if (!table.ok) return unknown(table.refusal.reason);
    const served = servedOf(route);
    if (served === null) return absent;
    const state = await readRoute(places, served);
    const edited = fragments.edited();
    const lags = state.kind === 'seen' && state.value.amiss !== undefined;
    // A publication that raced with this read looks like a lag. Wait for it, and read again if the stage has changed.
    if (lags) await publishing;
    if (servedOf(route)?.stage !== served.stage) return read(route);
    if (edited === null && (lags || fragments.areMissing(served.contract))) repairSoon();
    if (state.kind !== 'seen') return (await isEmptyAndOff(served)) ? seen(routeStateOf(served, [])) : state;
    const amiss = edited === null ? {} : { amiss: { kind: 'edited', because: edited.reason } as const };
    return seen({ ...state.value, ...amiss, certificates: lags ? [] : await certificatesOf(served) });
  }

  async function publish(current: ProxyRoutes, staged: Staged): Promise<Outcome<'published'>> {
    const published = withPublished(current, staged);
    if (!published.ok) return published;
    const { table: next, snapshot } = published.value;
    const route = snapshot.contract.name;
    const [before, after] = [servedOf(route), rendered(next)];

    const adopted = fragments.areInPlace(after)
      ? ok('adopted')
      : await unlessOff(snapshot, await fragments.adopt(after));
    const saved = adopted.ok ? await saveRoutes(next) : adopted;
    if (!saved.ok) {
      // Restore the previous fragments. A change that nginx rejected, such as an address in use, would also keep it
      // from starting.
      if (fragments.edited() === null) await fragments.place(rendered(current));
      return saved;
    }

    formerMembers.set(route, [...(before?.members ?? []), ...(formerMembers.get(route) ?? [])].slice(0, REMEMBERED));
    pointAtMember(places, snapshot);
    holds.end(route);
    await syncPath(places.links);
    return ok('published');
  }

  if (table.ok && table.value.routes.length > 0) repairSoon();
  // The startup repair was not caused by a lag, so it must not delay the next repair.
  repairAtMs = 0;
  return {
    capabilities: NGINX_HTTP,
    capabilitiesOf: nginxCapabilities,
    routes: () => Promise.resolve(table.ok ? table.value.routes.map(({ route }) => route) : []),
    read,
    stage: (target, contract, members) =>
      change(async (current) => {
        const staged = withStaged(current, { target, contract, members });
        if (!staged.ok) return staged;
        const { table: next, snapshot } = staged.value;
        const edited = bringsNewBuild(current, snapshot) ? fragments.edited() : null;
        if (edited !== null) return refused(edited);
        const published = withPublished(next, snapshot);
        const valid = published.ok ? await fragments.validate(rendered(published.value.table)) : published;
        if (!valid.ok) return valid;

        // Record the route before writing the first fragment, so that no fragment is left without an owner.
        const saved = await saveRoutes(next);
        if (!saved.ok) return saved;
        makeOpenDirectory(places.links);
        await holds.listen();
        // Detect a stopped or lagging nginx here, before the incumbent is touched (I7).
        const applied = await unlessOff(snapshot, await applyRoutes(next));
        return applied.ok ? ok({ stage: snapshot.stage, generation: snapshot.generation }) : applied;
      }),
    async hold(route, termMs, more) {
      const served = servedOf(route);
      if (served === null) return refused(refusal('route-unknown', `nginx has no route ${route}.`));
      await holds.listen();
      holds.begin({ ...served.contract, holdMs: more?.waitMs ?? served.contract.holdMs }, termMs);
      return ok('held');
    },
    release(route) {
      holds.end(route);
      holds.takeTally(route);
      return Promise.resolve(ok('released'));
    },
    publish(staged) {
      const published = change((current) => publish(current, staged));
      publishing = Promise.allSettled([published]);
      return published;
    },
    observe(route, path, host) {
      const served = servedOf(route);
      return served === null ? Promise.resolve(absent) : observeRoute(served, { path, host, token }, options);
    },
    async open(route, incarnation) {
      const known = [...(servedOf(route)?.members ?? []), ...(formerMembers.get(route) ?? [])];
      const member = known.find((candidate) => candidate.incarnation === incarnation);
      if (member === undefined) return unknown('it left before this daemon began');
      await holds.settled(route);
      return seen(await connectionsTo(member.backend));
    },
    remove: (route) =>
      change(async (current) => {
        if (recordOf(current, route) === undefined) return ok('removed');
        const next = withoutRoute(current, route);
        const adopted = await fragments.adopt(rendered(next));
        // If nginx is down, it will start without the route.
        if (!adopted.ok && adopted.refusal.code !== 'proxy-unreachable') return adopted;
        holds.end(route);
        await unlinkIfThere(places.memberLink(route));
        if (next.routes.length === 0) {
          holds.close();
          await removeLinks(places);
        }
        formerMembers.delete(route);
        certificates.delete(route);
        const saved = await saveRoutes(next);
        return saved.ok ? ok('removed') : saved;
      }),
    // The counts of a hold that an earlier daemon began were lost with that daemon.
    switchReport: async (route, withinMs) => (withinMs === undefined ? seen({ ...holds.takeTally(route) }) : absent),
    close: () => holds.close(),
  };
}
