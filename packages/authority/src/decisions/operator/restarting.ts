import type { Plan } from '@idunn/config';
import { refusal } from '@idunn/kernel';
import { deployableOf, type Replica } from '../../records/replica.ts';
import { onDuty } from '../../records/target.ts';
import type { TransactionRecord } from '../../records/transaction.ts';
import { issue } from '../candidate/candidate.ts';
import { drainAhead, pauseNote, pauseOf } from '../candidate/pause.ts';
import { passPermit } from '../checks/permit.ts';
import { checkFiles, checkServingFiles, isSharedByReplicas, recordWarning } from '../checks/release-files.ts';
import { endIsProvable } from '../checks/strategy.ts';
import { checkSharing } from '../database/overlap.ts';
import { whyUnfit } from '../migration/cut.ts';
import { isPast, nextLookMs, patientUntilMs, plannedUntilMs } from '../steps/deadline.ts';
import { conclude, type Decision, persist, resultAbout, wait } from '../steps/decision.ts';
import { type DeployEvidence, isGone, planOf } from '../steps/evidence.ts';
import { type FallibleSteps, fail, failOn } from '../steps/steps.ts';
import { passFreeze } from './freeze.ts';

/** `idunn restart`: launches the current release again, and then hands over to it like a deployment (I9). */
export function* beginRestart(tx: TransactionRecord, e: DeployEvidence): FallibleSteps<Decision> {
  const replica = onDuty(e.target);
  if (replica === null) return yield fail(refusal('nothing-to-restart', `${tx.target} has no live release.`));
  yield* passPermit({ tx, e, subject: replica }, 'restart');
  yield* failOn(whyUnfit(e.target, planOf(e, replica.plan), null));
  yield* awaitOtherRestart(tx, e);
  const freeze = yield* passFreeze(tx, e, 'planned');
  const plan = planOf(e, replica.plan);
  yield* passFiles(tx, e, replica, plan);
  yield* checkSharing(tx, e, replica);
  const pause = pauseOf(tx, e, plan, null);
  const foreignMs = yield* drainAhead(e, plan, pause);
  const issued = { ...issue(tx, e, deployableOf(replica)), freeze };
  if (pause === undefined) return issued;
  return { ...issued, pause, foreignMs, entered: issued.entered.map((line) => ({ ...line, note: pauseNote(pause) })) };
}

/**
 * Checks the release's files before a restart. Idunn stops nothing for a release that could not start again. If the
 * program has added files, it stops first where possible, because no file may be moved away while it runs (I7).
 */
function* passFiles(tx: TransactionRecord, e: DeployEvidence, replica: Replica, plan: Plan): FallibleSteps {
  const { activation } = replica.document;
  const added = yield* checkServingFiles(e, replica, plan, tx.id);
  if (!added.ok) {
    const altered = { activation, detail: `${added.refusal.reason} ${added.refusal.remedy}` };
    return yield conclude(tx.state, 'rejected', resultAbout(null, added.refusal), { target: { altered } });
  }

  if (tx.stopsFirst) return;
  const [isRunning, isShared] = [!isGone(e, activation), isSharedByReplicas(e, replica, plan)];
  const canStopFirst = isRunning && !isShared && endIsProvable(e, replica);
  if (added.value !== null && canStopFirst) yield persist(tx.state, { stopsFirst: true });
  const files = yield* checkFiles(e, replica, plan, tx.id, isRunning || isShared);
  if (!files.ok) return yield fail(files.refusal);
  yield* recordWarning(tx, files.value);
}

/**
 * Waits for another restart of the target. An automatic restart may never succeed, and it lacks the new values of
 * secrets. So an operator's restart makes it yield after a while. The wait has a deadline, so it blocks no queue.
 */
export function* awaitOtherRestart(tx: TransactionRecord, e: DeployEvidence): FallibleSteps {
  const other = e.target.takenBy ?? e.target.restart;
  if (other === null) return;
  const untilMs = plannedUntilMs(tx, e);
  if (isPast(e, untilMs)) {
    const remedy = `idunn incidents shows what it waits on; run idunn ${tx.request.kind} again when that has ended.`;
    yield fail({ ...refusal('phase-deadline', `${other} is already restarting the service.`), remedy });
  }
  if (tx.request.kind === 'restart' && e.target.awaitedBy !== tx.id && isPast(e, patientUntilMs(tx))) {
    yield* passFreeze(tx, e, 'planned');
    yield persist(tx.state, { target: { awaitedBy: tx.id } });
  }
  const what = `${other}, which restarts the service already`;
  yield wait(what, 'idunn incidents, for what that one waits on', { untilMs, wakeAtMs: nextLookMs(e) });
}
