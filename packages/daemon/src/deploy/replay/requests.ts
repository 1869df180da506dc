// Chooses the requests that a version answers on its copy.

import type { InspectionOrders, ReplayedBuilds } from '@idunn/authority';
import { healthOfWebsite, type Plan, prefixFor, projectWebsites, rewrittenTarget, websitesOf } from '@idunn/config';
import { whyUnsupported } from '../../apps/routes/features.ts';
import type { ReplayDeps } from './deps.ts';
import { chooseLoggedIn } from './logins.ts';
import { clauseOf } from './mask.ts';
import { chooseSample, countVisits, type SampledRequest, type VisitedPages } from './sample.ts';

/** How far back the access log is read for requests to replay. */
const LOG_WINDOW = { lines: 50_000, ms: 7 * 86_400_000 } as const;
/**
 * The timeout of a replayed request. A copy has cold caches, and gets only the resources that the live version leaves.
 */
const REQUEST_TIMEOUT = { leastMs: 5_000, timesLive: 3 } as const;
/** The client address of replayed requests, from the range for documentation (RFC 5737). Some apps trust loopback. */
const VISITOR = '192.0.2.1';

export const NO_LIVE = 'no version is live on this data';

/** Chooses the requests for these builds. If there are none, returns the reason as a string. */
export async function sampleFor(
  deps: ReplayDeps,
  { candidate, live, deployment }: ReplayedBuilds,
  signal: AbortSignal,
): Promise<readonly SampledRequest[] | string> {
  const { target } = candidate.plan;
  const { skip_paths: skipped = [] } = deps.settings;
  const why = deployment?.isAlone ? NO_LIVE : whyNoReplay(deps, { candidate, live });
  if (why !== null) return why;
  const log = await deps.accessLog(
    target,
    { lines: LOG_WINDOW.lines, since: deps.clock.wallMs() - LOG_WINDOW.ms },
    signal,
  );
  if (!log.ok) return clauseOf(log.refusal);
  const pages: VisitedPages = new Map();
  for await (const batch of log.value) if (batch !== 'end') countVisits(batch, pages);
  const isWanted = wantedOf(candidate.plan);
  const sample = chooseSample(new Map([...pages].filter(([, { visit }]) => isWanted(visit))), skipped);
  return sample.length === 0 ? 'the access log has none that the live version answered well' : sample;
}

/** Chooses the requests of logged-in users. Returns `null` if no router keeps a sample for these builds. */
export async function loggedInSampleFor(
  deps: ReplayDeps,
  builds: ReplayedBuilds,
): Promise<readonly SampledRequest[] | null> {
  const { plan } = builds.candidate;
  if (deps.logins === undefined || whyNoReplay(deps, builds) !== null) return null;
  // The router samples the routes for which it could write an access log.
  if (whyUnsupported(plan.target, plan.route, 'access log', []) !== null) return null;
  const logins = await deps.logins();
  return logins?.kind === 'seen' ? chooseLoggedIn(logins.value, deps.settings.skip_paths ?? [], wantedOf(plan)) : null;
}

/**
 * Returns the test of whether a logged request is worth a replay. Its website must still exist. A health path is left
 * out: it has been tried already, and a monitor's requests are not visits.
 */
function wantedOf(plan: Plan): (visit: SampledRequest) => boolean {
  const checks = new Map(projectWebsites(plan.launch).map((one) => [one.name, healthOfWebsite(plan.health, one)]));
  checks.set(undefined, plan.health);
  return (visit) => {
    const health = checks.get(visit.website);
    const healthPath = health?.kind === 'attended' && health.probe.kind === 'http' ? health.probe.path : '/';
    return health !== undefined && (healthPath === '/' || requestOf(visit, plan).path !== healthPath);
  };
}

/** Why these builds cannot be compared on copies at all, or `null`. */
export function whyNoCopy({ health, machine }: Plan, live: Plan): string | null {
  if (health.kind === 'idunn' || live.health.kind === 'idunn') return 'an app that embeds Idunn runs on no copy';
  return machine === live.machine ? null : 'the live version is on another machine';
}

/** Why these builds get no requests on a copy, or `null`. */
export const whyNoReplay = ({ settings }: ReplayDeps, { candidate, live }: ReplayedBuilds): string | null =>
  settings.replay === 'off' ? 'the binding has rehearsal.replay = "off"' : whyUnfit(candidate.plan, live.plan);

function whyUnfit(plan: Plan, live: Plan): string | null {
  if (plan.rehearsal?.network === true) return 'with rehearsal.network = true, the copy could reach real systems';
  return whyNoCopy(plan, live) ?? (plan.route?.serviceProtocol === 'h2c' ? 'the app speaks only HTTP/2' : null);
}

/**
 * Builds the request with the router's forwarding headers. Without them, an app that forces HTTPS would redirect. A
 * logged-in request keeps its own headers, because an app may tie a session to the browser or its address.
 */
export function requestOf(
  { method, host, path, durationMs, website, follow, login }: SampledRequest,
  { route }: Plan,
): InspectionOrders['requests'][number] {
  const address = websitesOf(route).find((one) => one.website === website);
  const prefix = address?.stripPrefix === true ? prefixFor(address, path) : undefined;
  const headers = {
    Host: host || 'localhost',
    'User-Agent': 'Mozilla/5.0 (compatible; idunn-replay)',
    Accept: 'text/html,*/*;q=0.8',
    'X-Forwarded-For': VISITOR,
    'X-Real-IP': VISITOR,
    'X-Forwarded-Host': host || 'localhost',
    'X-Forwarded-Proto': 'https',
    ...(prefix !== undefined && { 'X-Forwarded-Prefix': prefix }),
  };
  const timeoutMs = Math.ceil(REQUEST_TIMEOUT.leastMs + REQUEST_TIMEOUT.timesLive * durationMs);
  return {
    method,
    path: rewrittenTarget(address ?? {}, prefix ?? '', path) + (login?.query ?? ''),
    headers: login?.headers ?? headers,
    ...(login && { isPrivate: true }),
    timeoutMs,
    ...(website !== undefined && { website }),
    ...(follow !== undefined && { follow }),
  };
}
