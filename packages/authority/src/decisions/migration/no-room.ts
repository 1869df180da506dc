// Decides whether a deployment goes on without a whole backup: the disk has no room for one, or only for hard links, or
// a server has not saved what it holds in memory.
import { codeVersionOfPlan, type Plan, snapshotFindings } from '@idunn/config';
import { asking, consentTo, type Outcome, ok, type Question, refused, unanswered } from '@idunn/kernel';
import type { MigrationRehearsal } from '../../ports/migration-port.ts';
import type { Migration } from '../../records/migration.ts';
import type { TransactionRecord } from '../../records/transaction.ts';
import { isAdmittedServing } from '../checks/strategy.ts';
import { backupVersionOf } from '../data-version/version.ts';
import type { DeployEvidence } from '../steps/evidence.ts';

const OFFSITE = 'Enlarge the disk for a real copy, and set up off-site backups with idunn offsite init.';

/**
 * An incomplete backup must not keep a service down, or on a bad release. So only new code needs consent, and a
 * change to the containers of a service that runs.
 */
function needsConsent(
  { request }: TransactionRecord,
  e: DeployEvidence,
  plan: Plan,
  { database }: MigrationRehearsal,
): boolean {
  if (request.kind !== 'up' || request.withoutUndo || request.accept?.includes(consentTo('no-undo'))) return false;
  const isNewCode = backupVersionOf(e).revision !== codeVersionOfPlan(plan);
  return isNewCode || (isAdmittedServing(e) && snapshotFindings({ database })?.replaced.length !== 0);
}

/** Returns the warnings with which the deployment goes on. */
export function judgeNoRoom(
  tx: TransactionRecord,
  e: DeployEvidence,
  plan: Plan,
  rehearsal: MigrationRehearsal,
): Outcome<readonly string[]> {
  const { noRoomForBackup: why, hardLinked = [] } = rehearsal;
  if (why !== undefined) {
    if (!needsConsent(tx, e, plan, rehearsal))
      return ok([`Idunn took no backup before this deployment, so it cannot undo it. ${why.reason} ${why.remedy}`]);
    const danger = `${why.reason} Without that snapshot, Idunn could not undo this deployment.`;
    const question: Question = { consent: consentTo('no-undo'), danger };
    return refused(asking(why.code, [question], { otherwise: why.remedy }));
  }
  const open = unanswered(hardLinked, 'accept' in tx.request ? tx.request.accept : []);
  if (open.length > 0 && needsConsent(tx, e, plan, rehearsal))
    return refused(asking('backup-no-space', open, { otherwise: OFFSITE }));
  return ok(open.map(({ danger }) => `${danger} ${OFFSITE}`));
}

/**
 * Asks before a deployment stops a server that has not saved. One that keeps running keeps its data, because Idunn then
 * restores nothing by itself. Returns the warnings with which the deployment goes on.
 */
export function judgeUnsaved(
  tx: TransactionRecord,
  e: DeployEvidence,
  plan: Plan,
  rehearsal: MigrationRehearsal,
  { keepsUnchanged }: Pick<Migration, 'keepsUnchanged'>,
): Outcome<readonly string[]> {
  const { unsavedServers = [] } = rehearsal;
  const questions = unsavedServers
    .filter(({ container }) => !keepsUnchanged || snapshotFindings(rehearsal)?.replaced.includes(container))
    .map(({ container, because }) => ({
      consent: consentTo('no-undo', container),
      danger:
        `Idunn could not make ${container} save: ${because}. ` +
        'This deployment stops it, so its latest writes may be lost, and no undo would bring them back.',
    }));
  const open = unanswered(questions, 'accept' in tx.request ? tx.request.accept : []);
  if (open.length > 0 && needsConsent(tx, e, plan, rehearsal))
    return refused(asking('backup-failed', open, { otherwise: 'Remove the cause, and try again.' }));
  return ok(
    unsavedServers.map(
      ({ container, because }) => `The deployment’s snapshot may lack the latest writes to ${container}: ${because}.`,
    ),
  );
}
