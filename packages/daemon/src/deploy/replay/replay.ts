// Inspects a new version on a copy of the data, before visitors reach that version.

import {
  checksNotRun,
  type Inspection,
  type ReplayedBuild,
  type ReplayedBuilds,
  type ReplayPort,
} from '@idunn/authority';
import { checksOf } from '@idunn/config';
import { ok } from '@idunn/kernel';
import type { ReleaseProgress } from '@idunn/release';
import { checkApart } from './check-apart.ts';
import type { ReplayDeps } from './deps.ts';
import { clauseOf } from './mask.ts';
import { type InspectionScope, inspectOnCopy, ordersOf, scopeOf } from './orders.ts';
import { NO_LIVE, whyNoCopy } from './requests.ts';
import type { CopyObservations } from './rules/rule.ts';
import { withSecondStart } from './second-start.ts';
import { notTried, verdictOn } from './verdict.ts';

/** What the new version did in its rehearsal. */
export interface RehearsalAnswers {
  readonly scope: InspectionScope;
  readonly inspection: Inspection;
}

/** Observes the new version, has the live version try whatever looks wrong, and judges the difference. */
export async function replay(
  deps: ReplayDeps,
  ...[builds, signal, progress, rehearsed]: [...Parameters<ReplayPort>, rehearsed?: RehearsalAnswers | undefined]
): ReturnType<ReplayPort> {
  const scope = rehearsed?.scope ?? (await scopeOf(deps, builds, signal));
  return judge(deps, builds, scope, signal, progress, rehearsed?.inspection);
}

async function judge(
  deps: ReplayDeps,
  builds: ReplayedBuilds,
  scope: InspectionScope,
  signal: AbortSignal,
  progress: ReleaseProgress,
  rehearsed?: Inspection,
): ReturnType<ReplayPort> {
  const { candidate, live, deployment } = builds;
  const { target } = candidate.plan;
  const { visits, whyNoRequests } = scope;
  const checks = deployment === undefined || deployment.isRollback ? [] : checksOf(candidate.plan.launch);
  if (rehearsed === undefined && !scope.needsCopy) {
    const warnings = checksNotRun(checks, whyNoCopy(candidate.plan, live.plan) ?? 'there was no copy');
    return ok({ note: whyNoRequests ? notTried(whyNoRequests).note : '', warnings });
  }

  const text = `${rehearsed ? 'asked' : 'asking'} the new version for ${visits.length} of the pages that visitors got`;
  if (visits.length > 0) progress({ step: 'replay', text });
  const inspected = rehearsed
    ? ok(rehearsed)
    : await inspectOnCopy(deps, candidate, ordersOf(scope, candidate.plan, 'failing'), signal);
  if (!inspected.ok) {
    const because = clauseOf(inspected.refusal, visits);
    // Requests need a stricter sandbox than the counts, which may still be had without them.
    if (visits.length > 0 && scope.measures.countsData && !signal.aborted)
      return judge(deps, builds, { ...scope, visits: [], whyNoRequests: because }, signal, progress);
    const uncounted = scope.measures.countsData && { whyNotCompared: because };
    return ok({ ...notTried(because), warnings: checksNotRun(checks, because), ...uncounted });
  }

  const checked = await checkApart(deps, candidate, scope, signal, progress);
  const { pages: answers, ...measured } = { ...inspected.value, ...checked };
  const pages = visits.flatMap((visit, at) => (answers[at] ? [{ visit, candidate: answers[at] }] : []));
  const hasLogins = visits.some(({ login }) => login !== undefined);
  const alone = { target, pages, hasLogins, checks, candidate: measured, remembered: deps.memory?.recall(live) };
  const compared = await withLiveVersion(deps, live, scope, alone, signal, progress);
  const observed = await withSecondStart(deps, candidate, scope, compared, signal, progress);
  const { outcome, report } = verdictOn(observed, scope);
  if (outcome.ok && deployment !== undefined) deps.memory?.keep(builds, observed);
  const hasContent = report.pages.length + report.counts.length + report.findings.length > 0;
  if (deployment !== undefined && hasContent) deps.keepReport?.(target, deployment.transaction, report);
  const isUncounted = scope.measures.countsData && measured.data === undefined;
  return outcome.ok && isUncounted ? ok({ ...outcome.value, whyNotCompared: 'its data was not counted' }) : outcome;
}

/** Adds what the live version does on a fresh copy, if a rule has a suspicion. One start serves all rules. */
async function withLiveVersion(
  deps: ReplayDeps,
  live: ReplayedBuild,
  { rules, visits: sent, deployment }: InspectionScope,
  observed: CopyObservations,
  signal: AbortSignal,
  progress: ReleaseProgress,
): Promise<CopyObservations> {
  const suspicions = rules.flatMap(({ rule }) => rule.suspicion?.(observed) ?? []);
  if (suspicions.length === 0) return observed;
  if (deployment?.isAlone) return { ...observed, whyNoLive: NO_LIVE };
  const suspects = new Set(suspicions.flatMap(({ pages = [] }) => pages));
  const visits = observed.pages.filter((page) => suspects.has(page)).map(({ visit }) => visit);
  const measures = Object.assign({}, ...suspicions.map((suspicion) => suspicion.measures));
  const text =
    visits.length > 0
      ? `asking the live version for the ${visits.length} that failed`
      : 'trying the live version on a copy, to compare';
  progress({ step: 'replay', text });
  // The old version's copy is not migrated: a migration that breaks a page would break it for both versions.
  const inspected = await inspectOnCopy(deps, live, ordersOf({ visits, measures }, live.plan, 'working'), signal);
  if (!inspected.ok) return { ...observed, whyNoLive: clauseOf(inspected.refusal, sent) };
  const { pages: answers, ...measured } = inspected.value;
  const pages = observed.pages.map((page) => ({ ...page, live: answers[visits.indexOf(page.visit)] }));
  return { ...observed, pages, live: measured };
}
