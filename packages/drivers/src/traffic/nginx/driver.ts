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
  const [bookFile, tokenFile] = [join(directory, 'routes.json'), join(directory, 'token')];
  // Observations bypass holds and prefixes, so they need this token, which keeps other clients from sending them.
  const token = readOwnIfThere(tokenFile) ?? ids.fresh('observe');
  await writeDurably(tokenFile, token, 0o600);
  const [fragments, holds, turns] = [new Fragments(places, timers), new Holds(places, options), new Turns()];
  const left = new Map<string, { incarnation: string; backend: ListenAddress }[]>();
  const certificates = new Map<string, { stage: string; atMs: number; states: readonly CertificateState[] }>();
  let table = readRoutes(bookFile);
  let repairAtMs = 0;
  let publishing: Promise<unknown> = Promise.resolve();

  const servedOf = (route: string): Snapshot | null =>
    table.ok ? (recordOf(table.value, route)?.served ?? null) : null;
  const rendered = (of: ProxyRoutes): Rendered =>
    of.routes.length === 0 ? NO_FRAGMENTS : render(places, servedIn(of), token);

  /** All routes share the fragments, so their changes are serialized. */
  const change = <T>(act: (now: ProxyRoutes) => Promise<Outcome<T>>): Promise<Outcome<T>> =>
    turns.take('', async () => {
      if (!table.ok) table = readRoutes(bookFile);
      if (!table.ok) return table;
      return act(table.value).catch((error: unknown) => {
        if (error instanceof TypeError) throw error;
        return refused(refusal('nginx-files-unusable', `${messageOf(error)}.`));
      });
    });

  async function keep(next: ProxyRoutes): Promise<Outcome<'written'>> {
    const written = await writeRoutes(bookFile, next);
    if (written.ok) table = ok(next);
    return written;
  }

  /** Makes nginx serve the published routes. Only a new publication overwrites a file that was edited by hand. */
  async function follow(now: ProxyRoutes): Promise<Outcome<'adopted' | 'edited'>> {
    const moved = servedIn(now).filter((snapshot) => pointAtMember(places, snapshot));
    if (moved.length > 0) await syncPath(places.links);
    return fragments.edited() === null ? fragments.adopt(rendered(now)) : ok('edited');
  }

  /** A target can be taken down while nginx is stopped: it starts without the member. */
  const isEmptyAndOff = async ({ contract, members }: Snapshot): Promise<boolean> =>
    members.length === 0 && isStopped(places, contract);

  const unlessOff = async <T>(snapshot: Snapshot, outcome: Outcome<T>): Promise<Outcome<T | 'off'>> =>
    !outcome.ok && outcome.refusal.code === 'proxy-unreachable' && (await isEmptyAndOff(snapshot))
      ? ok('off')
      : outcome;

  /** An edited fragment blocks only a new build. A service can always be restarted or taken down (I9). */
  function bringsNewBuild(now: ProxyRoutes, { contract, members }: Snapshot): boolean {
    const { served, staged } = recordOf(now, contract.name) ?? {};
    const known = [...(served?.members ?? []), ...(staged?.members ?? []), ...(left.get(contract.name) ?? [])];
    return members.some(({ incarnation }) => !known.some((one) => one.incarnation === incarnation));
  }

  async function repair(): Promise<void> {
    if (clock.monotonicMs() < repairAtMs) return;
    repairAtMs = clock.monotonicMs() + AGAIN_MS;
    const repaired = await change((now) => {
      for (const { route } of now.routes) if (!holds.isHeld(route)) holds.end(route);
      return follow(now);
    });
    if (!repaired.ok) log(repaired.refusal.reason);
  }
  const repairSoon = (): void => void repair().catch((error: unknown) => log(messageOf(error)));

  async function certificatesOf({ contract, stage }: Snapshot): Promise<readonly CertificateState[]> {
    const known = certificates.get(contract.name);
    if (known?.stage === stage && clock.monotonicMs() < known.atMs + AGAIN_MS) return known.states;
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
    // A publication that raced with this read is not a lag.
    if (lags) await publishing;
    if (servedOf(route)?.stage !== served.stage) return read(route);
    if (edited === null && (lags || fragments.areMissing(served.contract))) repairSoon();
    if (state.kind !== 'seen') return (await isEmptyAndOff(served)) ? seen(routeStateOf(served, [])) : state;
    const amiss = edited === null ? {} : { amiss: { kind: 'edited', because: edited.reason } as const };
    return seen({ ...state.value, ...amiss, certificates: lags ? [] : await certificatesOf(served) });
  }

  async function publish(now: ProxyRoutes, staged: Staged): Promise<Outcome<'published'>> {
    const published = withPublished(now, staged);
    if (!published.ok) return published;
    const { table: next, snapshot } = published.value;
    const route = snapshot.contract.name;
    const [before, after] = [servedOf(route), rendered(next)];
    const adopted = fragments.areInPlace(after)
      ? ok('adopted')
      : await unlessOff(snapshot, await fragments.adopt(after));
    const kept = adopted.ok ? await keep(next) : adopted;
    if (!kept.ok) {
      // Restore the previous fragments. A change that nginx rejected, such as an address in use, would also keep it
      // from starting.
      if (fragments.edited() === null) await fragments.place(rendered(now));
      return kept;
    }
    left.set(route, [...(before?.members ?? []), ...(left.get(route) ?? [])].slice(0, REMEMBERED));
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
      change(async (now) => {
        const staged = withStaged(now, { target, contract, members });
        if (!staged.ok) return staged;
        const { table: next, snapshot } = staged.value;
        const edited = bringsNewBuild(now, snapshot) ? fragments.edited() : null;
        if (edited !== null) return refused(edited);
        const published = withPublished(next, snapshot);
        const valid = published.ok ? await fragments.validate(rendered(published.value.table)) : published;
        if (!valid.ok) return valid;
        // Record the route before writing the first fragment, so that no fragment is left without an owner.
        const kept = await keep(next);
        if (!kept.ok) return kept;
        makeOpenDirectory(places.links);
        await holds.listen();
        // Detect a stopped or lagging nginx here, before the incumbent is touched (I7).
        const followed = await unlessOff(snapshot, await follow(next));
        return followed.ok ? ok({ stage: snapshot.stage, generation: snapshot.generation }) : followed;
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
      const published = change((now) => publish(now, staged));
      publishing = Promise.allSettled([published]);
      return published;
    },
    observe(route, path, host) {
      const served = servedOf(route);
      return served === null ? Promise.resolve(absent) : observeRoute(served, { path, host, token }, options);
    },
    async open(route, incarnation) {
      const known = [...(servedOf(route)?.members ?? []), ...(left.get(route) ?? [])];
      const member = known.find((one) => one.incarnation === incarnation);
      if (member === undefined) return unknown('it left before this daemon began');
      await holds.settled(route);
      return seen(await connectionsTo(member.backend));
    },
    remove: (route) =>
      change(async (now) => {
        if (recordOf(now, route) === undefined) return ok('removed');
        const next = withoutRoute(now, route);
        const adopted = await fragments.adopt(rendered(next));
        // If nginx is down, it will start without the route.
        if (!adopted.ok && adopted.refusal.code !== 'proxy-unreachable') return adopted;
        holds.end(route);
        await unlinkIfThere(places.memberLink(route));
        if (next.routes.length === 0) {
          holds.close();
          await removeLinks(places);
        }
        left.delete(route);
        certificates.delete(route);
        const kept = await keep(next);
        return kept.ok ? ok('removed') : kept;
      }),
    // The counts of a hold that an earlier daemon began were lost with that daemon.
    switchReport: async (route, withinMs) => (withinMs === undefined ? seen({ ...holds.takeTally(route) }) : absent),
    close: () => holds.close(),
  };
}
