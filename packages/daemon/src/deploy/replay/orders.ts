// Decides what an inspection covers, and has the machine carry it out.

import type { Inspection, InspectionOrders, ReplayedBuild, ReplayedBuilds } from '@idunn/authority';
import { type Plan, replayStartMs } from '@idunn/config';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { ReplayDeps } from './deps.ts';
import { loggedInSampleFor, requestOf, sampleFor, whyNoCopy } from './requests.ts';
import { data } from './rules/data.ts';
import { RULES, RULES_FOR_ROLLBACK, RULES_FOR_WATCH, RULES_WITHOUT_LIVE } from './rules/index.ts';
import { loggedIn } from './rules/logged-in.ts';
import type { InspectionRule, Measures } from './rules/rule.ts';
import type { SampledRequest } from './sample.ts';
import type { Stakes } from './verdict.ts';

/** What a version is tried for on its copy. */
export interface InspectionWork {
  /** Public requests come first, because an older agent answers only those. */
  readonly visits: readonly SampledRequest[];
  readonly measures: Measures;
}

export interface InspectionScope extends InspectionWork, Stakes {
  /** Whether it is worth a copy of its own, if the rehearsal has not carried it out. */
  readonly needsCopy: boolean;
  /** See `checkApart`. */
  readonly checksApart?: Measures['checks'];
}

export async function scopeOf(deps: ReplayDeps, builds: ReplayedBuilds, signal: AbortSignal): Promise<InspectionScope> {
  const { candidate, live, deployment } = builds;
  const { plan } = candidate;
  const runsOnCopy = whyNoCopy(plan, live.plan) === null;
  const rules = rulesFor(deployment).flatMap((rule) => {
    const setting = settingOf(rule, builds);
    const mode = setting === null ? 'stop' : modeOf(deps.settings, setting);
    // With `--new-state`, the operator has accepted that data is left behind.
    if (rule === data && deployment?.request.newState === true) return [];
    return mode === 'off' || !runsOnCopy ? [] : [{ rule, warnsWithout: mode === 'stop' ? null : setting }];
  });
  const measures: Measures = Object.assign({}, ...rules.map(({ rule }) => rule.measures?.(plan)));

  const sample = plan.route?.protocol === 'http' ? await sampleFor(deps, builds, signal) : '';
  const logins = rules.some(({ rule }) => rule === loggedIn) ? await loggedInSampleFor(deps, builds) : null;
  // The rule on checks is always on, and judges no request.
  const isJudged = rules.some(({ rule }) => rule.setting !== null);
  const visits = [...(typeof sample === 'string' || !isJudged ? [] : sample), ...(logins ?? [])];
  const { checks, ...others } = measures;
  const isApart = checks !== undefined && plan.launch.check !== undefined && others.countsData === true;
  const follow = { skipped: deps.settings.skip_paths ?? [], patienceMs: 0 };
  return {
    visits: rules.some(({ rule }) => rule.followsPages) ? visits.map((visit) => ({ ...visit, follow })) : visits,
    ...(isApart ? { measures: others, checksApart: checks } : { measures }),
    rules: rules.filter(({ rule }) => rule !== loggedIn || logins !== null),
    deployment,
    needsCopy: visits.length > 0 || Object.keys(measures).length > 0,
    ...(visits.length === 0 && { whyNoRequests: typeof sample === 'string' ? sample : '' }),
  };
}

function rulesFor(deployment: ReplayedBuilds['deployment']): readonly InspectionRule[] {
  if (deployment === undefined) return RULES_FOR_WATCH;
  if (deployment.isAlone) return RULES_WITHOUT_LIVE;
  return deployment.isRollback ? RULES_FOR_ROLLBACK : RULES;
}

/** `replay` was released without restarts and services that are down, so their errors count under `compare`. */
const settingOf = ({ setting }: InspectionRule, { deployment }: ReplayedBuilds): InspectionRule['setting'] =>
  setting === 'replay' && (deployment?.isRestart || deployment?.lastCommit) ? 'compare' : setting;

export const modeOf = (settings: ReplayDeps['settings'], key: 'replay' | 'compare'): 'stop' | 'warn' | 'off' =>
  settings[key] ?? 'stop';

export const ordersOf = (
  { visits, measures }: InspectionWork,
  plan: Plan,
  repeated: InspectionOrders['repeated'],
): InspectionOrders => ({
  ...measures,
  requests: visits.map((visit) => requestOf(visit, plan)),
  repeated,
});

/** Starts one build on a copy of the state, and returns what it did there. */
export async function inspectOnCopy(
  { host, settings, explicit }: ReplayDeps,
  build: ReplayedBuild,
  orders: InspectionOrders,
  signal: AbortSignal,
): Promise<Outcome<Inspection>> {
  const { plan } = build;
  const timeoutMs = replayStartMs(plan, settings.timeout_ms, explicit);
  // The live version's plan may still grant the network that the new one has given up. No request may reach it (S1).
  const network = plan.rehearsal?.network === true && orders.requests.length === 0 && { network: true as const };
  const rehearsal = { timeoutMs, copyLimitBytes: settings.copy_limit_bytes, ...network };
  const change = { ...build, from: build.from ?? plan.state?.schema ?? '', rehearsal };
  const { migration } = host;
  if (migration?.inspect !== undefined) return migration.inspect({ ...change, orders }, signal);

  // An older agent only replays requests, and refuses unknown fields. It would also write credentials to disk (S1).
  const requests = orders.requests
    .filter(({ isPrivate }) => isPrivate !== true)
    .map(({ method, path, headers, timeoutMs, website }) => ({
      method,
      path,
      headers,
      timeoutMs,
      ...(website !== undefined && { website }),
    }));
  if (migration?.replay === undefined || requests.length === 0)
    return refused(refusal('rehearsal-failed', 'the agent of its machine cannot replay them'));
  const pages = await migration.replay({ ...change, orders: { requests, repeated: orders.repeated } }, signal);
  return pages.ok ? ok({ pages: pages.value }) : pages;
}
