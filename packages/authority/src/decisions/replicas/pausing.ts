// Removes the further replicas for the duration of an exclusive deployment or a restore, and brings them back.

import { overlapsAfterGrant } from '../../records/migration.ts';
import { type TransactionRecord } from '../../records/transaction.ts';
import { awaitLease, awaitObserver, type CandidateContext, isRestarting } from '../candidate/intent.ts';
import { passPromotionGate } from '../checks/graph.ts';
import { keepsUnchanged } from '../handover/kept.ts';
import { passFreeze } from '../operator/freeze.ts';
import { isPast, outOfTime, sinceMs } from '../steps/deadline.ts';
import { type Decision, persist } from '../steps/decision.ts';
import { type DeployEvidence } from '../steps/evidence.ts';
import { type FallibleSteps, fail } from '../steps/steps.ts';
import { awaited, endReplicasAbove } from './scaling.ts';

const COMMANDS: ReadonlySet<string> = new Set(['up', 'rollback', 'restart', 'restore', 'arrive']);
const PHASES: ReadonlySet<string> = new Set(['activation-issued', 'aborting', 'returning', 'stopping']);

/** Whether the command is in a phase in which its orders to further replicas only remove them temporarily. */
export const mayPauseReplicas = ({ request, state }: TransactionRecord): boolean =>
  COMMANDS.has(request.kind) && PHASES.has(state.phase);

/**
 * Removes the further replicas before an exclusive deployment, while the first still serves. Each drains and is locked
 * out. Its record goes too, so nothing can restart the old build on the migrated database.
 */
export function* pauseReplicas(at: CandidateContext): FallibleSteps {
  const { tx, e } = at;
  const further = e.replicas ?? [];
  if (further.length === 0) return;
  // These checks run only until the first replica has received its order to stop.
  if (further.some(({ record }) => record !== null) && further.every(({ order }) => order === null)) {
    yield* passPromotionGate(at);
    if (isPast(e, at.untilMs))
      yield fail(outOfTime('The lease or the observer was not available in time.', at.plan, 'startMs'));
    // No replica is stopped for a deployment that cannot go on (I7).
    yield* awaitObserver(at);
    if (e.rows.kind !== 'absent' && !isRestarting(tx, e, true)) yield* awaitLease(at);
    yield* passFreeze(tx, e, 'activation-issued');
  }

  yield* endReplicasAbove(tx, e, 1);
  // Restart the phase's clock, so that the replicas' drain does not use up the time for the candidate's start.
  const isNewOrder = further.some(({ order }) => order !== null && (sinceMs(tx.clock.startedAt, order.since) ?? 0) > 0);
  if (isNewOrder) yield persist(tx.state, { clock: 'restart' });
}

/**
 * Whether a further replica may run a build that the migration was not rehearsed against. An update that stopped
 * halfway leaves older builds running, and the rehearsal checks only the first replica's build.
 */
export const hasUnrehearsedBuild = ({ tx, e }: CandidateContext): boolean =>
  tx.migration?.overlap === true &&
  (tx.migration.database?.changes.length ?? 0) > 0 &&
  (e.replicas ?? []).some(
    ({ record, order }) => order !== null || (record?.admitted && record.admitted.build !== e.target.admitted?.build),
  );

/**
 * Whether the command may stop processes that the further replicas share with the first, such as their database. No
 * rehearsal has then shown that they may go on (C1).
 */
export const stopsSharedProcesses = ({ tx, plan }: Pick<CandidateContext, 'tx' | 'plan'>): boolean =>
  keepsUnchanged(plan) && mayPauseReplicas(tx) && !overlapsAfterGrant(tx);

/**
 * Brings the further replicas back after a failed deployment or a restore. The command's result is recorded first.
 * After an admission, `throughReplicas` brings them back.
 */
export function resumeReplicas(tx: TransactionRecord, e: DeployEvidence, next: Decision): Decision {
  const {
    replicas = [],
    target: { admitted },
  } = e;
  if (next.kind !== 'persist' || next.leaves !== 'end' || !mayPauseReplicas(tx) || admitted === null) return next;
  if (next.followedBy !== undefined) return next;
  const wereRemoved = replicas.some(({ order }) => order !== null || tx.request.kind === 'restore');
  // The replicas stay away while a migration is unfinished, unless this decision clears it with `cut: null`.
  if (!wereRemoved || (e.target.cut !== undefined && next.cut !== null)) return next;
  const leaving = replicas.find(({ order }) => order?.ended === false);
  if (leaving !== undefined) return awaited(e, leaving);

  const { leaves: _, ...notEnding } = next;
  const state = { phase: 'scaling', plan: admitted.plan, outcome: 'done', all: false } as const;
  return { ...notEnding, state, clock: 'restart', target: { ...next.target, takenBy: null, awaitedBy: null } };
}
