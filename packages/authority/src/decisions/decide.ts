import { startedInBoot } from '../ports/handle.ts';
import type { TransactionRecord } from '../records/transaction.ts';
import { issue, launchCandidate, publishExpected } from './candidate/candidate.ts';
import { waitIfAsked } from './candidate/look.ts';
import { materialize, planDeployment, seal } from './candidate/preparing.ts';
import { prepareHandover } from './candidate/warming.ts';
import { preconditionsFail } from './checks/preconditions.ts';
import { suggestMigration } from './data-version/advice.ts';
import { withDataVersion } from './data-version/track.ts';
import { handoverContext } from './handover/context.ts';
import { decideHandover } from './handover/handover.ts';
import { type HandoverContext } from './handover/progress.ts';
import { whileSilent, withoutSilence } from './machine/silence.ts';
import { decideMigration } from './migration/migrating.ts';
import { discardUndoFirst } from './migration/undo-outlook.ts';
import { withKeptChanges } from './migration/ways-back.ts';
import { decideStopping } from './operator/down.ts';
import { isThawed } from './operator/freeze.ts';
import { beginRemoval, decideRemoving } from './operator/remove.ts';
import { beginRestart } from './operator/restarting.ts';
import { beginRestore } from './operator/restore-state.ts';
import { beginRollback } from './operator/rolling-back.ts';
import { takeToStop } from './operator/stop-everything.ts';
import { takeOver } from './operator/takeover.ts';
import { decideWithdrawn } from './operator/withdrawing.ts';
import { clearAborted, drain } from './recovery/clearing.ts';
import { orAbort, orReject } from './recovery/failing.ts';
import { fencedAfterAll } from './recovery/fenced-after-all.ts';
import { decideReturning } from './recovery/returning.ts';
import { arrivalEnds, beginArrival, wakeWhenDue } from './region/arrive.ts';
import { awayFromHome, underClaim } from './region/claim-checks.ts';
import { beginReplica, beginScale, throughReplicas } from './replicas/joining.ts';
import { decideScaling } from './replicas/scaling.ts';
import { flagOverdue, restartGivesWay } from './restart/giving-way.ts';
import { barredBeforeFence } from './revocation/gate.ts';
import { outOfShare, stagesGiveWay } from './rollout/leaving.ts';
import { decideSite } from './site/decide-site.ts';
import { withoutState } from './state/steps.ts';
import { withoutWaits } from './steps/deadline.ts';
import { type Decision, enter, persist } from './steps/decision.ts';
import { bootOf, can, type DeployEvidence } from './steps/evidence.ts';
import { decideBy, type FallibleSteps } from './steps/steps.ts';

/** The next step of a transaction. Pure: it cannot act or read a clock, so the same inputs give the same step. */
export function decide(recorded: TransactionRecord, e: DeployEvidence): Decision {
  const tx = withoutWaits(withoutSilence(recorded, e), e);
  return withDataVersion(tx, e, nextStep(tx, e));
}

function nextStep(tx: TransactionRecord, e: DeployEvidence): Decision {
  const silent = whileSilent(tx, e);
  if (silent !== null) return silent;
  const interruption =
    afterReboot(tx, e) ??
    preconditionsFail(tx, e) ??
    decideSite(tx, e) ??
    decideWithdrawn(tx, e) ??
    stagesGiveWay(tx, e) ??
    arrivalEnds(tx, e);
  if (interruption !== null) return interruption;
  if (isThawed(tx, e)) return persist(tx.state, { clock: 'thaw' });
  const barred = awayFromHome(tx, e) ?? barredBeforeFence(tx, e) ?? withoutState(tx, e);
  const next = barred ?? underClaim(tx, e, decideAtHome(tx, e));
  return decideBy(discardUndoFirst(tx, e, withKeptChanges(tx, outOfShare(tx, e, next))));
}

function decideAtHome(tx: TransactionRecord, e: DeployEvidence): Decision {
  if (tx.request.kind !== 'continuity') return wakeWhenDue(tx, e, throughReplicas(tx, e, decidePhase(tx, e)));
  return restartGivesWay(tx, e) ?? flagOverdue(tx, e, decidePhase(tx, e));
}

function decidePhase(tx: TransactionRecord, e: DeployEvidence): Decision {
  const { state } = tx;
  switch (state.phase) {
    case 'queued':
      return enter({ phase: 'planned' });
    case 'planned':
      return orReject(tx, beginRequest(tx, e));
    case 'materialized':
      return orAbort(e, state, materialize(tx, e, state));
    case 'sealed':
      return suggestMigration(tx, e, orAbort(e, state, waitIfAsked(tx, e, state.subject, seal(tx, e, state))));
    case 'expected-published':
      return orAbort(e, state, publishExpected(tx, e, state));
    case 'activation-issued':
    case 'candidate-started':
    case 'activation-observed':
      return orAbort(e, state, launchCandidate(tx, e, state));
    case 'warming':
      return orAbort(e, state, prepareHandover(tx, e, state));
    case 'incumbent-fenced':
    case 'write-lease-granted':
    case 'ready-observed':
    case 'route-published':
    case 'route-observed':
      return migrateAndHandOver(handoverContext(tx, e, state, state.passage));
    case 'draining':
      return decideBy(drain(tx, e, state));
    case 'returning':
      return decideBy(decideReturning(tx, e, state));
    case 'aborting':
      return fencedAfterAll(tx, e, state) ?? decideBy(clearAborted(tx, e, state));
    case 'stopping':
      return decideBy(decideStopping(tx, e, state));
    case 'removing':
      return decideBy(decideRemoving(tx, e, state));
    case 'scaling':
      return decideBy(decideScaling(tx, e, state));
    case 'sealing':
    case 'flipping':
    case 'complete':
      throw new Error(`a service decides nothing in ${state.phase}`);
  }
}

const migrateAndHandOver = (h: HandoverContext): Decision => decideMigration(h) ?? decideHandover(h);

function beginRequest(tx: TransactionRecord, e: DeployEvidence): FallibleSteps<Decision> {
  const { request } = tx;
  switch (request.kind) {
    case 'up':
      return planDeployment(tx, e, request.ref);
    case 'rollback':
      return beginRollback(tx, e, request.to);
    case 'takeover':
      return takeOver(tx, e, request.confirm);
    case 'restore':
      return beginRestore(tx, e, request.file);
    case 'restart':
      return beginRestart(tx, e);
    case 'down':
    case 'leave':
      return takeToStop(tx, e);
    case 'arrive':
      return beginArrival(tx, e, request);
    case 'remove':
      return beginRemoval(tx, e);
    case 'scale':
      return beginScale(tx, e, request.replicas);
    case 'replicate':
      return beginReplica(e, request.subject);
    case 'continuity':
      throw new Error('a restart of continuity begins with its launch');
  }
}

/**
 * Monotonic times of two boots cannot be compared, so the phase's clock restarts. A reboot of the target's machine
 * invalidates the candidate's activation. Before the fence, Idunn issues a new one for the same release.
 */
function afterReboot(tx: TransactionRecord, e: DeployEvidence): Decision | null {
  const isOurs = tx.clock.startedAt.bootId !== e.now.bootId;
  const { state } = tx;
  if (state.phase === 'candidate-started' || state.phase === 'activation-observed' || state.phase === 'warming') {
    const { launch } = state;
    const isVoid = e.machine === undefined ? isOurs : 'handle' in launch && !startedInBoot(launch.handle, bootOf(e));
    if (isVoid && !can(e).survivesReboot) return issue(tx, e, state.subject);
  }
  return isOurs ? persist(state, { clock: 'restart' }) : null;
}
