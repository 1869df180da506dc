// Predicts and describes the pause that clients see when the old version must stop first, and lets slow requests finish
// before it.

import { holdMsFor, LONGEST_HOLD_MS, type Plan } from '@idunn/config';
import { MARKS } from '@idunn/kernel/messages';
import { fencedMigration, overlapsAfterGrant } from '../../records/migration.ts';
import type { ExpectedPause, TransactionRecord } from '../../records/transaction.ts';
import { incumbentsOf } from '../checks/lease-check.ts';
import { endsFirst, sharesFiles } from '../checks/strategy.ts';
import { bindingFile } from '../steps/deadline.ts';
import { act, selfEndingWait } from '../steps/decision.ts';
import { answerTo, can, type DeployEvidence, isRunning, planOf } from '../steps/evidence.ts';
import type { Steps } from '../steps/steps.ts';

/** The pause that clients will see. `undefined` if the old and new processes overlap, or if nothing is serving. */
export function pauseOf(
  tx: TransactionRecord,
  e: DeployEvidence,
  plan: Plan,
  measuredMs: number | null,
): ExpectedPause | undefined {
  const incumbents = incumbentsOf(e);
  if (plan.route === null || incumbents.length === 0 || overlapsAfterGrant(tx)) return undefined;
  if (fencedMigration(tx) === undefined && !tx.stopsFirst && !endsFirst(e, plan, incumbents)) return undefined;
  const holdMs = can(e).holdsRequests ? holdMsFor(plan, measuredMs, e.target.explicitWaits) : 0;
  return { expectedMs: measuredMs === null ? null : Math.ceil(measuredMs), holdMs };
}

/** Tells an operator who has just set `shared_writers` why visitors still wait. */
export function pauseWarnings(e: DeployEvidence, plan: Plan): readonly string[] {
  const isNew = sharesFiles(plan) && incumbentsOf(e).some((incumbent) => !sharesFiles(planOf(e, incumbent.plan)));
  return isNew ? ['The live version was deployed without shared_writers, so it stops first this once.'] : [];
}

const seconds = (ms: number): string => `${Math.ceil(ms / 100) / 10} s`;

export function pauseNote({ expectedMs, holdMs }: ExpectedPause): string {
  const pause = expectedMs === null ? 'a pause follows while it restarts' : `expected pause ${seconds(expectedMs)}`;
  if (holdMs === 0) return `${pause}; this route holds no requests, so they ${MARKS.willFail}`;
  if (expectedMs === null) return `${pause}; requests wait for up to ${seconds(holdMs)}`;
  if (expectedMs <= holdMs) return `${pause}; requests wait meanwhile`;
  const limit = holdMs === LONGEST_HOLD_MS ? 'any hold' : 'route.hold_ms allows';
  return `${pause}, longer than ${limit} (${seconds(holdMs)}), so requests ${MARKS.willFail}`;
}

export const SLOW_REQUESTS = 'slow requests to finish, while the old version keeps serving';

export const slowRequestsRemedy = ({ target }: Plan): string =>
  `it ends by itself; the limit is rollout.drain_ms in ${bindingFile(target)}`;

/**
 * Waits for the open requests before the handover, because an incumbent that stops first cannot drain afterwards.
 * Meanwhile no client is held, and the incumbent's workers still run (I7). `quiesceRoute` handles requests that begin
 * later. Returns the milliseconds that the wait took.
 */
export function* drainAhead(e: DeployEvidence, plan: Plan, pause: ExpectedPause | undefined): Steps<number> {
  if (pause === undefined || plan.route === null || plan.route.proxy !== undefined) return 0;
  const effect = { kind: 'await-requests', route: plan.route.name, withinMs: plan.drainMs } as const;
  const outcome = answerTo(e, effect)?.outcome;
  if (outcome !== undefined) return outcome.ok ? outcome.value.tookMs : 0;
  if (!isRunning(e, effect)) yield act(effect);
  const untilMs = e.now.monotonicMs + Math.max(1, plan.drainMs);
  return yield selfEndingWait(SLOW_REQUESTS, slowRequestsRemedy(plan), { code: 'drain', untilMs });
}
