// Builds the context of a handover, with its deadline.
import { longestSettleMs } from '@idunn/config';
import type { Phase } from '../../model/phase.ts';
import { phaseRow } from '../../model/phase-table.ts';
import type { Handover } from '../../records/handover.ts';
import { fencedMigration, overlapsAfterGrant } from '../../records/migration.ts';
import type { TransactionRecord } from '../../records/transaction.ts';
import { handoverStandsAlone } from '../checks/strategy.ts';
import { limitMs } from '../migration/choose.ts';
import { isExpired } from '../operator/withdrawing.ts';
import { deadlineMs } from '../steps/deadline.ts';
import { can, type DeployEvidence, planOf } from '../steps/evidence.ts';
import { mayHaveJoined } from './kept.ts';
import { type HandoverContext, planFor, progressOf, type UntimedHandover } from './progress.ts';
import { quiesceMs } from './quiesce.ts';

export function handoverContext(
  tx: TransactionRecord,
  e: DeployEvidence,
  state: HandoverContext['state'],
  handover: Handover,
): HandoverContext {
  const kind = state.phase === 'returning' ? 'return' : tx.request.kind === 'continuity' ? 'restart' : 'deployment';
  const persistent = kind !== 'deployment' || state.stuck !== null;
  const plan = planFor(e, handover);
  const h = { kind, tx, e, state, handover, plan, progress: progressOf(e, handover), persistent } as const;
  return { untilMs: handoverDeadlineMs(h), ...h };
}

/**
 * The furthest phase of a deployment gets its own deadline, capped by the sum of all phases since the intent. Only the
 * cap applies after a relaunch, on another machine, or if this engine did not see the phase begin.
 */
function handoverDeadlineMs(h: UntimedHandover): number | null {
  const { tx, e, handover, plan } = h;
  if (h.kind === 'restart' || h.state.stuck !== null) return null;
  if (h.kind === 'return') return deadlineMs(tx, 'route-observed', plan);
  if (isExpired(tx)) return e.now.monotonicMs;
  const granted = h.progress.at === 'granted';
  const phase = deadlinePhase(e, granted);
  const spanMs = deadlineMs(tx, phase, plan);
  if (spanMs === null) return null;

  // A successor that cannot overlap is launched inside the handover.
  const launchMs = handoverStandsAlone(e, handover) ? plan.deadlines.startMs + plan.deadlines.warmingMs : 0;
  const deadlineKey = phaseRow(phase).deadline.at(-1);
  const enteredMs = e.marks.reached[phase];
  const migration = overlapsAfterGrant(tx) ? tx.migration : fencedMigration(tx);
  const migratingMs = granted && migration !== undefined ? limitMs(plan, migration, 'start') : 0;
  const capMs = spanMs + launchMs + migratingMs + companionsMs(h) + podsEndMs(h) + quiesceMs(h);
  if (deadlineKey === undefined || enteredMs === undefined || handover.relaunches > 0 || e.machine) return capMs;

  const startingMs = phase === 'write-lease-granted' ? migratingMs : granted ? 0 : launchMs;
  const withCompanionsMs = !granted || phase === 'route-observed' ? companionsMs(h) : 0;
  const fromMs = granted ? enteredMs : Math.max(enteredMs, tx.clock.startedAt.monotonicMs) + quiesceMs(h);
  return Math.min(capMs, fromMs + plan.deadlines[deadlineKey] + startingMs + withCompanionsMs);
}

/** Time added to a fence in a cluster, where each stop waits for a node that may just have gone silent (K5). */
export const podsEndMs = ({ e, plan }: Pick<HandoverContext, 'e' | 'plan'>): number =>
  can(e).runsPods && plan.state !== null ? plan.deadlines.startMs : 0;

/** Time added to a deadline for old companions and jobs to exit, and for new companions to settle. */
function companionsMs({ e, handover, plan: { launch, deadlines } }: UntimedHandover): number {
  const stops = handover.predecessors.some(({ plan }) => mayHaveJoined(planOf(e, plan)));
  const startMs = launch.companions === undefined ? 0 : deadlines.startMs + longestSettleMs(launch.companions);
  return (stops ? deadlines.stopMs : 0) + startMs;
}

function deadlinePhase(e: DeployEvidence, granted: boolean): Phase {
  if (!granted) return 'incumbent-fenced';
  const { reached } = e.marks;
  if (reached['route-observed'] !== undefined) return 'route-observed';
  if (reached['route-published'] !== undefined) return 'route-published';
  return 'write-lease-granted';
}
