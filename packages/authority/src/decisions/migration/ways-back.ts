// Adds to refusals what happened to the data, and the commands that lead back to earlier code or data.

import { codeVersionOf, stepWords, versionBeside } from '@idunn/config';
import { type Digest, type Refusal, refusal } from '@idunn/kernel';
import { MARKS, startsWithMark } from '@idunn/kernel/messages';
import { type Migration, movesFrom } from '../../records/migration.ts';
import type { Deployable } from '../../records/replica.ts';
import type { TargetRecord } from '../../records/target.ts';
import type { TransactionRecord } from '../../records/transaction.ts';
import { admissionsOf } from '../checks/retention.ts';
import type { Decision } from '../steps/decision.ts';
import { shellWord } from './cut.ts';

/** Extends a failed deployment's refusal with what it left in the data, if the rehearsal compared that data. */
export function withKeptChanges({ target, migration }: TransactionRecord, decision: Decision): Decision {
  if (decision.kind !== 'persist' || !decision.result?.refusal || migration?.database === undefined) return decision;
  const { refusal: why, outcome } = decision.result;
  // Where an exclusive migration needs an operator, its refusal describes the state and the backup already.
  if (outcome === 'operator-required' && why.reason.includes(migration.backup ?? '')) return decision;
  return { ...decision, result: { ...decision.result, refusal: withDatabase(why, target, migration, outcome) } };
}

function withDatabase(why: Refusal, target: string, migration: Migration, outcome: string): Refusal {
  const { step, tookMs, backup, database, failure } = migration;
  const withNote = (text: string): Refusal => ({ ...why, reason: `${why.reason}\n${text}` });
  if (movesFrom(migration)) return why;
  if (step === 'restored') return withNote('Idunn restored the backup, which undid the changes of this deployment.');

  const mayHaveStarted = step === 'migrated' || step === 'proven';
  // A change that the rehearsal has seen goes without a backup only for lack of room.
  const lackedRoom = migration.withoutBackup === true && database?.changesState === true;
  if (tookMs === null && ((backup === null && !lackedRoom) || !mayHaveStarted)) return why;
  // Unless processes kept running, an undo ends without a restore only if it has found the state unchanged.
  if (failure !== undefined && backup !== null && outcome === 'rolled-back' && !migration.keepsUnchanged)
    return withNote('It had committed nothing, so the data is unchanged, and Idunn restored nothing.');

  // The backup of a first deployment is empty, so it is not worth offering.
  if (startsWithMark(database?.untried, 'noData'))
    return withNote('The volumes keep what the containers have written.');

  const keptNote = `Nothing was restored, so ${stepWords(migration).storeKeeps} whatever this deployment has changed.`;
  const whyNoBackup = lackedRoom ? 'the disk had no room' : 'the rehearsal changed nothing';
  if (backup === null) return withNote(`${keptNote} No backup was taken, as ${whyNoBackup}.`);
  // List the rehearsal's changes only after a successful run, because a failed run reports its own.
  const changes = mayHaveStarted && database?.changes.length ? ` On the copy: ${database.changes.join(', ')}.` : '';
  const remedy = `${why.remedy} To undo the changes, and lose every write since: ${restoreCommand(target, backup)}`;
  return { ...withNote(`${keptNote}${changes} The backup from before is ${backup}.`), remedy };
}

const restoreCommand = (target: string, backup: string): string =>
  `idunn restore ${target} --from ${shellWord(backup)}`;

/** The command that rolls back to exactly this release. One commit may have several releases with other variables. */
export const rollingBack = (target: string, { release }: { readonly release: string }): string =>
  `idunn rollback ${target} --to ${release.slice(7, 19)}`;

/**
 * The commands that restore a backup and then run `start`. Without the `down`, the newer build would start on the
 * restored database, and might migrate it again. The check comes first, so that a deleted backup stops nothing.
 */
export const rollingBackWithData = (target: string, backup: string, start: string): string =>
  `idunn backup ${target} --verify ${shellWord(backup)} && ` +
  `idunn down ${target} && ${restoreCommand(target, backup)} && ${start}`;

/** The command that lists the backups with their commits, and asks for one. Only the host knows which are kept. */
const chooseBackupCommand = (target: string): string => `idunn restore ${target} --with-code`;

/** Refuses a build that the later changes of its database would break. */
export function brokenByDatabase(
  { request }: TransactionRecord,
  { target, beforeBreak, admitted }: TargetRecord,
  subject: Deployable,
  breaks: readonly string[],
  pair: Digest,
): Refusal {
  const retryCommand =
    request.kind === 'rollback' ? rollingBack(target, subject) : `idunn up ${target} --ref ${subject.revision}`;
  const goBackCommand =
    beforeBreak?.revision === codeVersionOf(subject)
      ? rollingBackWithData(target, beforeBreak.backup, retryCommand)
      : chooseBackupCommand(target);
  const commit = versionBeside(codeVersionOf(subject), codeVersionOf(admitted ?? subject));
  const reason = `Commit ${commit} would fail on the current database: ${breaks.join('; ')}.`;
  const remedy =
    `To go back to the backup from before the change (idunn backup ${target} --list), and lose every write since, ` +
    `run: ${goBackCommand} ; ` +
    `to run this build on the database as it is: ${retryCommand} --allow-breaking ${pair}`;
  return refusal('contract-breaking', reason, { detail: { pair }, remedy });
}

/** The last admission of the same code, unless that code is also the latest. */
function earlierAdmission(record: TargetRecord, subject: Deployable): Deployable | undefined {
  const admissions = admissionsOf(record);
  const same = admissions.find((admission) => codeVersionOf(admission) === codeVersionOf(subject));
  return same === admissions[0] ? undefined : same;
}

/**
 * Suggests a restore when an earlier release fails on a copy of today's data. The likely cause is a later release's
 * migration.
 */
export function suggestRestore(why: Refusal, record: TargetRecord, subject: Deployable): Refusal {
  const isEarlier = earlierAdmission(record, subject) !== undefined;
  if (!isEarlier || !['rehearsal-failed', 'migration-rehearsal-failed'].includes(why.code)) return why;
  const { target } = record;
  const remedy =
    `${MARKS.dataChangedLater} To go back to both the version and its data, and lose every write ` +
    `since, choose a backup from before the change in the list of: ${chooseBackupCommand(target)}`;
  return { ...why, remedy };
}

/**
 * Suggests a rollback when an earlier commit's release command fails. Many such commands refuse a database with newer
 * migrations than their build, and a rollback runs no release command.
 */
export function suggestRollback(
  why: Refusal,
  record: TargetRecord,
  subject: Deployable,
  migration: Migration,
): Refusal {
  const retained = earlierAdmission(record, subject);
  if (retained === undefined || why.code !== 'migration-failed' || migration.releaseCommand !== true)
    return suggestRestore(why, record, subject);
  const command = rollingBack(record.target, retained);
  return { ...why, remedy: `${why.remedy} To go back to this commit without its release command: ${command}` };
}
