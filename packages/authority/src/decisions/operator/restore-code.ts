// `idunn restore --with-code`: the restore ends with the target down, and with a deployment at the head of its queue.

import { type BuildChoices, codeVersionOf, codeVersionOfPlan, commitOfVersion } from '@idunn/config';
import { refusal } from '@idunn/kernel';
import type { VerifiedBackup } from '../../ports/restore-port.ts';
import type { DataVersion } from '../../records/data-version.ts';
import { onDuty } from '../../records/target.ts';
import type { TransactionRecord } from '../../records/transaction.ts';
import { whySourceRevoked } from '../checks/permit.ts';
import { migratesInDeployment, recordedVersion } from '../data-version/version.ts';
import { act, type Persist } from '../steps/decision.ts';
import { type DeployEvidence, isRunning, planOf } from '../steps/evidence.ts';
import { attempt, type FallibleSteps, fail, failOn, type Steps } from '../steps/steps.ts';
import { retireReplicas, takenDown } from './taken-down.ts';

/**
 * Checks that the backup's commit can be deployed, while the service still serves (I7). Returns the id of that
 * deployment, or `null` if none is needed.
 */
export function* checkCode(
  tx: TransactionRecord,
  e: DeployEvidence,
  backup: VerifiedBackup,
): FallibleSteps<string | null> {
  if (e.restoreCode === undefined) return null;
  const revision = backup.revision && commitOfVersion(backup.revision);
  if (revision === undefined) {
    const remedy = 'Restore it without --with-code.';
    return yield fail(refusal('backup-not-accepted', 'The file does not say which commit it belongs to.', { remedy }));
  }

  const commit = `commit ${revision.slice(0, 12)}`;
  if (backup.afterFailure) {
    const reason = `The backup holds what the failed deployment of ${commit} left, so no code is known to run on it.`;
    yield fail(refusal('backup-not-accepted', reason, { remedy: 'Choose the backup from before that deployment.' }));
  }
  if (isLive(e, backup)) return null;
  if (e.freeze.kind !== 'absent') {
    const remedy = 'Clear the freeze first; idunn freeze status shows it.';
    yield fail(
      refusal('backup-not-accepted', `${tx.target} is frozen, so ${commit} could not be deployed.`, { remedy }),
    );
  }

  const effect = { kind: 'plan', ref: revision } as const;
  // On a new machine, the restore has already planned the head of the branch. Plan again for the backup's commit.
  const earlier = e.answers['plan']?.effect;
  if (earlier?.kind === 'plan' && earlier.ref !== revision && !isRunning(e, effect)) yield act(effect);
  const { plan } = yield* attempt(e, effect, { what: `the plan of ${commit}`, untilMs: null, failFast: true });
  yield* failOn(whySourceRevoked(e, plan));
  const hasImagesMark = backup.revision !== revision;
  if (hasImagesMark && backup.images === undefined && codeVersionOfPlan(plan) !== backup.revision) {
    const reason = 'The backup belongs to other images, and does not say to which.';
    const remedy = `Restore it without --with-code. To deploy its commit then: idunn up ${tx.target} --ref ${revision}`;
    yield fail(refusal('backup-not-accepted', reason, { remedy }));
  }
  return e.restoreCode.deployment;
}

/** Whether an ordinary restore is enough: the backup's commit is live already, and need not migrate the data. */
function isLive(e: DeployEvidence, { revision, migratedBy, stateSchema }: VerifiedBackup): boolean {
  const current = onDuty(e.target);
  if (current === null || codeVersionOf(current) !== revision || e.target.cut !== undefined) return false;
  const plan = planOf(e, current.plan);
  if (migratedBy?.length === 0 && migratesInDeployment(plan)) return false;
  return plan.state?.accepts.includes(stateSchema) === true;
}

/** The deployment that the restore's intent has promised. */
export function deploymentAfter(tx: TransactionRecord, e: DeployEvidence): Persist['followedBy'] {
  const { restore } = recordedVersion(e);
  if (restore?.transaction !== tx.id || restore.deployment === undefined || restore.revision === null) return undefined;
  return { transaction: restore.deployment, ref: commitOfVersion(restore.revision) };
}

/** True for a rollback, a restore, and the deployment that a restore ends with. */
export const goesBack = ({ id, request }: TransactionRecord, version?: DataVersion): boolean =>
  request.kind === 'rollback' || request.kind === 'restore' || version?.restore?.deployment === id;

/** Until a build has served on restored data, a deployment of the backup's commit takes the backup's images. */
export function restoredImages(tx: TransactionRecord, e: DeployEvidence): { readonly choices?: BuildChoices } {
  const { revision: version, images, deployment } = recordedVersion(e).restore ?? {};
  const { down, restoredAt } = e.target;
  const hasServed = onDuty(e.target) !== null || (down?.at.wallMs ?? 0) > (restoredAt?.wallMs ?? 0);
  if (!version || images === undefined || (hasServed && deployment !== tx.id)) return {};
  return { choices: { restored: { version, images } } };
}

/** Takes the target down in the restore's last write, so that the live build never starts on the restored data. */
export function* downUntilDeployed(tx: TransactionRecord, e: DeployEvidence): Steps<Pick<Persist, 'target' | 'extra'>> {
  if (onDuty(e.target) === null) return {};
  yield* retireReplicas(e);
  return takenDown(tx, e);
}

/**
 * Whether this deployment brings back a commit that had been rolled back to. As in that rollback, its release command
 * must not run, because many refuse a database with newer migrations.
 */
export function repeatsRollback(tx: TransactionRecord, e: DeployEvidence): boolean {
  const { restore, revision, migratedBy } = recordedVersion(e);
  return restore?.deployment === tx.id && migratedBy.length > 0 && migratedBy[0] !== revision;
}
