import { fencedMigration } from '../../records/migration.ts';
import { awaitLease, type CandidateContext, isRestarting } from '../candidate/intent.ts';
import { prepareLease } from '../candidate/launch.ts';
import { incumbentsOf } from '../checks/lease-check.ts';
import { mayOverlap, runsBeforeGrant } from '../checks/strategy.ts';
import { persist } from '../steps/decision.ts';
import { isGone, planOf } from '../steps/evidence.ts';
import { type Fallible } from '../steps/steps.ts';
import { lockOut } from './roles.ts';

/**
 * A program without a gate writes from its start. So Idunn checks the lease before that start, and records whether the
 * incumbent has to stop first.
 */
export function* chooseOverlap(at: CandidateContext): Fallible {
  const { tx, e, plan } = at;
  if (!runsBeforeGrant(plan) || tx.stopsFirst || fencedMigration(tx) !== undefined) return;
  if (!mayOverlap(e, plan, incumbentsOf(e))) yield persist(tx.state, { stopsFirst: true });
  // That restart makes these checks, and is moving the lease.
  if (isRestarting(tx, e, true)) return;
  if (e.rows.kind === 'absent') yield* prepareLease(e, at.subject, at.untilMs);
  // Another fleet's programs may still have roles, which only a move without overlap locks.
  if ((yield* awaitLease(at))?.takenOver === true) yield persist(tx.state, { stopsFirst: true });
  // The children of a dead process may still hold locks that the new one needs.
  for (const { document, plan: digest } of incumbentsOf(e)) {
    if (isGone(e, document.activation)) yield* lockOut(e, planOf(e, digest), document.activation, at.untilMs);
  }
}
