// Recognizes Idunn's passed health checks in an app's own output. A line that may be anything else stays visible.

import {
  containerGrantsOf,
  containersOf,
  healthOfWebsite,
  type Plan,
  type ProjectWebsite,
  projectWebsites,
  websitesOf,
} from '@idunn/config';
import type { TimedLine } from '@idunn/drivers';
import { pause } from '@idunn/kernel';
import type { ApiParts } from '../../access/api/deps.ts';
import type { RequestInLine } from './line-format.ts';
import { VISITS_LIMIT, Visits } from './visits.ts';

export type IsHealthCheck = (line: TimedLine, request: RequestInLine) => Promise<boolean>;

const OWN_AGENT = 'idunn-attendant';
/** Matches a line that names a user agent: by a field, by a well-known name, or in the combined log format. */
const NAMES_AGENT = /user.?agent|mozilla\/|curl\/|wget|" "[^"]{2,}"/i;
/** The app and the router log one request at slightly different times. */
const SLACK_MS = 500;
/** A request has reached the reader of the access log after this time. */
const ACCESS_LOG_DELAY_MS = 1_000;
/** How long an app may have buffered the first line that is read. */
const BUFFERED_MS = 600_000;
/** The usual ports of SSH, mail, DNS, message queues and databases. */
const PORTS_WITHOUT_HTTP = new Set([22, 2222, 25, 465, 587, 993, 53, 1883, 5672, 3306, 5432, 6379, 27_017]);
const OPENS_NETWORK = /^(?:host:network|(?:external|shared)-network:|network-driver:|container:)/;

/** Returns `null` if no line can show that a check of this service has passed. */
export function healthChecksOf(
  plan: Plan,
  { routes, clock, timers }: Pick<ApiParts, 'clock' | 'timers'> & { routes: Pick<ApiParts['routes'], 'accessLog'> },
  signal: AbortSignal,
): IsHealthCheck | null {
  const probes = probesOf(plan);
  if (probes.length === 0) return null;
  const earliestOf = bufferedSince();

  let reading: Promise<Visits | null> | undefined;
  const readVisits = async (): Promise<Visits | null> => {
    const log = await routes.accessLog(plan.target, { lines: VISITS_LIMIT, follow: true }, signal);
    if (!log.ok) return null;
    const visits = new Visits(probes.flatMap(({ visitedAs }) => visitedAs));
    await visits.follow(log.value);
    return visits;
  };

  return async (line, { method, path, status }) => {
    const passed = probes.filter((one) => one.method === method && one.path === path && one.statuses.includes(status));
    if (passed.length === 0) return false;
    const isProbed = passed.some(({ process }) => process === line.process);
    const hasOwnAgent = line.line.includes(OWN_AGENT);
    // A line with our user agent may come from any container, because a website may pass the check on. Any other line
    // must be from the probed process and name no user agent, and visitors must be unable to bypass the router.
    if (!hasOwnAgent && (!isProbed || NAMES_AGENT.test(line.line) || hasOtherEntrance(plan))) return false;

    // Many formats have no user agent, and a visitor can send ours. So check the access log for a visit at that time.
    const visits = await (reading ??= readVisits().catch(() => null));
    if (visits === null) return hasOwnAgent;
    const [fromMs, toMs] = [(hasOwnAgent ? line.fromMs : earliestOf(line)) - SLACK_MS, line.toMs + SLACK_MS];
    if (visits.between(fromMs, toMs) === 'some') return false;
    const waitMs = Math.min(line.toMs - clock.wallMs(), 0) + ACCESS_LOG_DELAY_MS;
    if (waitMs > 0) await pause(timers, waitMs, signal);
    const visited = visits.between(fromMs, toMs);
    return visited === 'none' || (visited === 'unknown' && hasOwnAgent);
  };
}

/** The probe of each website, with the process that gets it and the paths by which visitors can send the same. */
function probesOf({ health, launch, route }: Plan) {
  const websites = projectWebsites(launch);
  return (websites.length > 0 ? websites : [{ service: 'main', port: null }]).flatMap((website: ProjectWebsite) => {
    const check = healthOfWebsite(health, website);
    const probe = check.kind === 'attended' ? check.probe : null;
    // If the check expects a text in the body, a good status in the log does not prove that it passed.
    if (probe?.kind !== 'http' || probe.body !== null) return [];
    const { prefixes = [] } = websitesOf(route).find((one) => one.website === website.name) ?? {};
    const visitedAs = ['', ...prefixes].map((prefix) => prefix.replace(/\/$/, '') + probe.path);
    return { ...probe, process: website.service, visitedAs };
  });
}

/** Whether a visitor can reach the app without passing the router. */
function hasOtherEntrance({ route, launch }: Plan): boolean {
  if (route === null) return true;
  const containers = containersOf(launch);
  if (containers.length === 0) return !/^(?:127\.|::1$)/.test(launch.endpoint?.host ?? '');
  // Another container's port may be that of a proxy.
  if (containers.some(({ ports }) => ports.some(({ port }) => !PORTS_WITHOUT_HTTP.has(port)))) return true;
  return containerGrantsOf(launch).some((grant) => OPENS_NETWORK.test(grant));
}

/**
 * Returns a function that gives the earliest time of a line's request. An app may buffer its output, so the request may
 * be as old as the previous write of such lines.
 */
function bufferedSince(): (line: TimedLine) => number {
  const writes = new Map<string, { readonly atMs: number; readonly previousMs: number }>();
  return ({ activation, fromMs, toMs }) => {
    const last = writes.get(activation);
    const isSameWrite = last !== undefined && toMs - last.atMs < SLACK_MS;
    const write = isSameWrite ? last : { atMs: toMs, previousMs: last?.atMs ?? fromMs - BUFFERED_MS };
    writes.set(activation, write);
    return Math.min(fromMs, write.previousMs);
  };
}
