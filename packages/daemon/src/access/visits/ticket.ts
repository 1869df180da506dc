// Gives a session of the dashboard the ticket with which its browser enters one website.

import type { VisitRequest, VisitTicketAnswer } from '@idunn/client';
import { boundWebsites, compileRoute, type RoutedWebsite, websitesOf } from '@idunn/config';
import { RETURN_PATH, signToken } from '@idunn/drivers';
import { type Outcome, ok, refusal, refused, signingKeyFromSeed } from '@idunn/kernel';
import type { DaemonContext } from '../../core/context.ts';
import type { Drivers } from '../../core/drivers.ts';
import { admittedSessions, hasLogin, loginOrigin, visitSeed } from './admitted.ts';
import { isOriginOf } from './return-origin.ts';

/** A browser brings its ticket at once. The rest is room for the clock of an agent's machine. */
const TICKET_MS = 120_000;
/** The longest time for which a router that hears of no revocation admits a person. */
const VISIT_MS = 24 * 3_600_000;

export interface VisitDeps {
  readonly context: DaemonContext;
  readonly drivers: Pick<Drivers, 'hosts' | 'routeSettings'>;
}

export async function issueTicket(
  deps: VisitDeps,
  sessionId: string | undefined,
  request: VisitRequest,
): Promise<Outcome<VisitTicketAnswer>> {
  const { context, drivers } = deps;
  const { service, website, origin, state, path } = request;
  const session = (await admittedSessions(context, service)).find(({ id }) => id === sessionId);
  if (session === undefined) {
    // One message for another's service and for a missing one, so that the person learns no names.
    const reason = 'You can open only the websites of the services that you were invited to.';
    return refused(refusal('role-insufficient', reason, { remedy: 'Ask an admin for access.' }));
  }
  const found = await websiteAt(deps, request);
  if (!found.ok) return found;

  // The router must know the session before the browser arrives.
  const sent = await drivers.routeSettings.sendVisitors(service);
  if (!sent.ok) return sent;
  const nowMs = context.machine.clock.wallMs();
  const visit = { website, origin, session: session.id, user: session.person?.name ?? session.actor };
  const times = { untilMs: Math.min(nowMs + VISIT_MS, session.expiresAtMs), redeemByMs: nowMs + TICKET_MS };
  const key = signingKeyFromSeed(visitSeed(context, service));
  const ticket = signToken('ticket', { ...visit, ...times, state, path }, key);
  const url = `${origin}${found.value.prefixes?.[0] ?? ''}${RETURN_PATH}?ticket=${ticket}`;
  return ok({ schema: 'idunn.visit-ticket/v1', url });
}

async function websiteAt(
  { context, drivers }: VisitDeps,
  { service, website, origin }: VisitRequest,
): Promise<Outcome<RoutedWebsite>> {
  const { bindings } = context.fleet.last.fleet;
  const bound = bindings.get(service);
  const { route, machine } = await drivers.routeSettings.placeOf(service);
  // The router serves a new route a moment before the records name it as live.
  const candidates = [...websitesOf(route), ...websitesOf(bound && compileRoute(bound, undefined))].filter(
    (one) => (one.website ?? '') === website && hasLogin(one),
  );
  if (candidates.length === 0) {
    const remedy = 'Open the website by its own address.';
    return refused(refusal('visit-address-foreign', `No such website of ${service} requires a login.`, { remedy }));
  }

  const host = drivers.hosts.on(machine);
  const addresses = candidates.some(({ names }) => names.length === 0)
    ? await host.certificates?.addresses().catch(() => [])
    : [];
  const dashboard = URL.parse((await loginOrigin(context)) ?? '')?.hostname ?? [];
  const all = [...bindings.values()].map(({ binding }) => binding);
  const names = all.flatMap(boundWebsites).flatMap((one) => one.names);
  const neighbours = all.filter(({ node }) => node === machine).flatMap(boundWebsites);
  const known = {
    ofMachine: [addresses ?? [], host === drivers.hosts.local ? dashboard : []].flat(),
    taken: [names, dashboard].flat(),
    onHttpsPort: neighbours.filter(({ listen }) => listen.port === 443),
  };
  const found = candidates.find((one) => isOriginOf(one, origin, known));
  return found
    ? ok(found)
    : refused(refusal('visit-address-foreign', `Idunn does not know ${origin} as an address of ${service}.`));
}
