// Replays recent requests against a new version on a copy of the data, before visitors reach that version.

import type {
  MachinePorts,
  ReplayedBuild,
  ReplayedBuilds,
  ReplayedPage,
  ReplayOrders,
  ReplayPort,
} from '@idunn/authority';
import { type Binding, healthOfWebsite, type Plan, projectWebsites, replayStartMs, websitesOf } from '@idunn/config';
import { type Clock, type Outcome, ok, type Refusal, refusal, refused } from '@idunn/kernel';
import type { RouteParts } from '../../access/api/deps.ts';
import { outputMask } from './mask.ts';
import { chooseSample, countVisits, type SampledRequest, type VisitedPages } from './sample.ts';
import { isSuspect, judgeReplay, notTried } from './verdict.ts';

/** How far back the access log is read for requests to replay. */
const LOG_WINDOW = { lines: 50_000, ms: 7 * 86_400_000 } as const;
/**
 * The timeout of a replayed request. A copy has cold caches, and gets only the resources that the live version leaves.
 */
const REQUEST_TIMEOUT = { leastMs: 5_000, timesLive: 3 } as const;
/** The client address of replayed requests, from the range for documentation (RFC 5737). Some apps trust loopback. */
const VISITOR = '192.0.2.1';

export interface ReplayDeps extends Pick<RouteParts, 'accessLog'> {
  readonly host: Pick<MachinePorts, 'migration'>;
  /** The binding's `[rehearsal]` settings. They are not part of the plan, so a change applies without a new build. */
  readonly settings: Binding['rehearsal'];
  /** See `explicitWaits`. */
  readonly explicit: readonly string[];
  readonly clock: Clock;
}

/** The answers that the new version gave in its rehearsal. */
export interface RehearsalAnswers {
  readonly sample: readonly SampledRequest[];
  readonly pages: readonly ReplayedPage[];
}

/** Chooses the requests for these builds. If there are none, returns the reason as a string. */
export async function sampleFor(
  deps: ReplayDeps,
  { candidate, live }: ReplayedBuilds,
  signal: AbortSignal,
): Promise<readonly SampledRequest[] | string> {
  const { target } = candidate.plan;
  const { skip_paths: skipped = [] } = deps.settings;
  const why = whyNoReplay(deps, { candidate, live });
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

/** Replays recent requests against the new version, and repeats those that fail against the live version. */
export async function replay(
  deps: ReplayDeps,
  ...[builds, signal, progress, rehearsed]: [...Parameters<ReplayPort>, rehearsed?: RehearsalAnswers | undefined]
): ReturnType<ReplayPort> {
  const { candidate, live } = builds;
  const { settings } = deps;
  const sample = rehearsed?.sample ?? (await sampleFor(deps, builds, signal));
  if (typeof sample === 'string') return ok(notTried(sample));

  const ask = (build: ReplayedBuild, visits: readonly SampledRequest[], repeated: ReplayOrders['repeated']) =>
    askOnCopy(deps, build, visits, repeated, signal);
  const text = `${rehearsed ? 'asked' : 'asking'} the new version for ${sample.length} of the pages that visitors got`;
  progress({ step: 'replay', text });
  const answered = rehearsed === undefined ? await ask(candidate, sample, 'failing') : ok(rehearsed.pages);
  if (!answered.ok) return ok(notTried(clauseOf(answered.refusal, sample)));

  const results = sample.flatMap((visit, at) => (answered.value[at] ? [{ visit, candidate: answered.value[at] }] : []));
  const suspects = results.filter((result) => isSuspect(result.candidate)).map(({ visit }) => visit);
  const stakes = { target: candidate.plan.target, stops: settings.replay === 'stop' };
  if (suspects.length === 0) return judgeReplay(results, stakes);

  progress({ step: 'replay', text: `asking the live version for the ${suspects.length} that failed` });
  // The old version's copy is not migrated: a migration that breaks a page would break it for both versions.
  const compared = await ask(live, suspects, 'working');
  if (!compared.ok) return judgeReplay(results, { ...stakes, whyNoLive: clauseOf(compared.refusal, sample) });
  return judgeReplay(
    results.map((result) => ({ ...result, live: compared.value[suspects.indexOf(result.visit)] })),
    stakes,
  );
}

/** Starts one build on a copy of the state, and returns its response to each request. */
export async function askOnCopy(
  { host, settings, explicit }: ReplayDeps,
  build: ReplayedBuild,
  visits: readonly SampledRequest[],
  repeated: ReplayOrders['repeated'],
  signal: AbortSignal,
): Promise<Outcome<readonly ReplayedPage[]>> {
  const { plan } = build;
  const timeoutMs = replayStartMs(plan, settings.timeout_ms, explicit);
  const rehearsal = { timeoutMs, copyLimitBytes: settings.copy_limit_bytes };
  const orders = { requests: visits.map((visit) => requestOf(visit, plan)), repeated };
  const change = { ...build, from: build.from ?? plan.state?.schema ?? '', rehearsal, orders };
  const answered = await host.migration?.replay?.(change, signal);
  return answered ?? refused(refusal('rehearsal-failed', 'the agent of its machine cannot replay them'));
}

/** Why these builds get no requests on a copy, or `null`. */
export const whyNoReplay = ({ settings }: ReplayDeps, { candidate, live }: ReplayedBuilds): string | null =>
  settings.replay === 'off' ? 'the binding has rehearsal.replay = "off"' : whyUnfit(candidate.plan, live.plan);

function whyUnfit({ health, rehearsal, route, machine }: Plan, live: Plan): string | null {
  if (rehearsal?.network === true) return 'with rehearsal.network = true, the copy could reach real systems';
  if (health.kind === 'idunn' || live.health.kind === 'idunn') return 'an app that embeds Idunn runs on no copy';
  if (route?.serviceProtocol === 'h2c') return 'the app speaks only HTTP/2';
  return machine === live.machine ? null : 'the live version is on another machine';
}

/** Builds the request with the router's forwarding headers. Without them, an app that forces HTTPS would redirect. */
export function requestOf(
  { method, host, path, durationMs, website }: SampledRequest,
  { route }: Plan,
): ReplayOrders['requests'][number] {
  const address = websitesOf(route).find((one) => one.website === website);
  const prefixes = address?.stripPrefix === true ? (address.prefixes ?? []) : [];
  const [prefix] = prefixes
    .filter((candidate) => `${path}/`.startsWith(`${candidate}/`))
    .toSorted((a, b) => b.length - a.length);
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
    path: path.slice(prefix?.length) || '/',
    headers,
    timeoutMs,
    ...(website !== undefined && { website }),
  };
}

/** Shortens a refusal to one masked clause. A phase's notes share one line, and a reason may quote the app's output. */
function clauseOf({ reason }: Refusal, sent: readonly SampledRequest[] = []): string {
  const mask = outputMask(sent.map(({ path }) => path));
  return mask(reason.replace(/(?:;|\.?\n|\.$)[^]*/, '')).slice(0, 300);
}
