import { traitsOf } from '@idunn/config';
import { fencedMigration } from '../../records/migration.ts';
import { type Deployable, launchOf } from '../../records/replica.ts';
import { scaleOf } from '../../records/scale.ts';
import type { TransactionRecord } from '../../records/transaction.ts';
import { awaitLease, type CandidateContext, isRestarting } from '../candidate/intent.ts';
import { prepareLease } from '../candidate/launch.ts';
import { incumbentsOf } from '../checks/lease-check.ts';
import { isAdmittedServing, mayOverlap, runsBeforeGrant, sharesFiles } from '../checks/strategy.ts';
import { stopProcess } from '../recovery/clearing.ts';
import { persist } from '../steps/decision.ts';
import { type DeployEvidence, isGone, planOf } from '../steps/evidence.ts';
import { bestEffort, type FallibleSteps, type Steps } from '../steps/steps.ts';
import { lockOut } from './roles.ts';

/**
 * A program without a gate writes from its start. So Idunn checks the lease before that start, and records whether the
 * incumbent has to stop first.
 */
export function* chooseOverlap(at: CandidateContext): FallibleSteps {
  const { tx, e, plan } = at;
  if (!runsBeforeGrant(plan) || tx.stopsFirst || fencedMigration(tx) !== undefined) return;
  if (!mayOverlap(e, plan, incumbentsOf(e)) || !mayShareFiles(at)) yield persist(tx.state, { stopsFirst: true });
  // Skip the checks below during a restart, because the restart makes them itself and is moving the lease.
  if (isRestarting(tx, e, true)) return;
  if (e.rows.kind === 'absent') yield* prepareLease(e, at.subject, at.untilMs);
  // After a takeover, stop first: another fleet's programs may still have roles, and only a lease move without overlap
  // locks them.
  if ((yield* awaitLease(at))?.takenOver === true) yield persist(tx.state, { stopsFirst: true });
  // The children of a dead process may still hold locks that the new one needs.
  for (const dead of incumbentsOf(e).filter(({ document }) => isGone(e, document.activation))) {
    const deadPlan = planOf(e, dead.plan);
    if (sharesFiles(deadPlan))
      yield* stopProcess(e, launchOf(dead), deadPlan, { graceMs: deadPlan.deadlines.relinquishMs });
    yield* lockOut(e, deadPlan, dead.document.activation, at.untilMs);
  }
}

/**
 * Whether the candidate may start beside the incumbent on shared files. Normally that needs one incumbent that serves;
 * otherwise the handover holds requests and stops the remaining processes first. Stopping first also locks every role,
 * so files are still shared while other replicas or a canary may be serving.
 */
function mayShareFiles({ tx, e, plan }: CandidateContext): boolean {
  if (!sharesFiles(plan)) return true;
  const isAutomatic = tx.request.kind === 'continuity';
  const mayOthersServe = scaleOf(e.target).highest > 1 || (isAutomatic && e.target.queue.length > 0);
  if (mayOthersServe && traitsOf(plan.state).allowsManyWriters) return true;
  return isAdmittedServing(e) && !isAutomatic;
}

/** `idunn restart` has no rehearsal, so it asks here whether a second process can use the live files (I10). */
export function* checkSharing(tx: TransactionRecord, e: DeployEvidence, { plan }: Deployable): Steps {
  if (tx.stopsFirst || !sharesFiles(planOf(e, plan))) return;
  const sharing = yield* bestEffort(e, { kind: 'check-sharing', plan }, 'the check of the journal mode', 1);
  // `null` means that the files can be shared. If the check gave no answer, the old process stops first.
  if (sharing?.unshared === null) return;
  const warning = `The old process stopped first: ${sharing?.unshared ?? 'the files could not be checked'}.`;
  yield persist(tx.state, { stopsFirst: true, warnings: [warning] });
}
