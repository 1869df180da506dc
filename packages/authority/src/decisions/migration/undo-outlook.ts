// Judges in advance whether a failed migration could be undone, and drops the copy for the undo afterwards.

import { type Plan, traitsOf } from '@idunn/config';
import { hasMark, MARKS, startsWithMark } from '@idunn/kernel/messages';
import type { UndoOutlook } from '../../ports/migration-port.ts';
import { fencedMigration, type Migration, movesFrom } from '../../records/migration.ts';
import type { Deployable } from '../../records/replica.ts';
import type { TransactionRecord } from '../../records/transaction.ts';
import type { Decision } from '../steps/decision.ts';
import { type DeployEvidence, planOf } from '../steps/evidence.ts';
import { bestEffort, type FallibleSteps, fail, type Steps } from '../steps/steps.ts';
import { grantFor } from './grant.ts';

const IF_IT_FAILS = MARKS.ifMigrationFails;
/** How many losses a warning names. */
const NAMED_LOSSES = 20;

/** Whether a failure of this migration ends in a restore. */
const isUndone = (migration: Migration): boolean =>
  fencedMigration({ migration }) !== undefined && migration.reversible && !migration.withoutBackup;

/** Refuses a migration without a way back, if the binding requires one. Returns the warnings that are new. */
export function* judgeUndo(
  { request, target, warnings: earlierWarnings = [] }: TransactionRecord,
  { transition }: Plan,
  migration: Migration,
  outlook: UndoOutlook | undefined,
): FallibleSteps<readonly string[]> {
  const risk = `To accept that risk: idunn up ${target} --without-undo`;
  const moveObstacle = movesFrom(migration) && outlook?.obstacles[0];
  if (moveObstacle && request.kind === 'up' && !request.withoutUndo)
    yield fail({ ...moveObstacle, remedy: `${moveObstacle.remedy} ${risk}` });

  if (outlook === undefined || !isUndone(migration)) return [];
  const { obstacles, losses, unchecked } = outlook;
  const [first] = obstacles;
  const reasons = obstacles.map(({ reason }) => reason).join(' ');
  const remedies = obstacles.map(({ remedy }) => remedy).join(' ');
  // A rollback is the way out of a bad release, so it is never refused here.
  if (first !== undefined && transition?.requiresUndo && request.kind === 'up' && !request.withoutUndo) {
    const reason = `Idunn did not run the migration, because it could not undo a failure. ${reasons}`;
    yield fail({ ...first, reason, remedy: `${remedies} ${risk}` });
  }

  const more = losses.length > NAMED_LOSSES ? [`${losses.length - NAMED_LOSSES} more`] : [];
  const lost = [...losses.slice(0, NAMED_LOSSES), ...more].join('; ');
  const blocked = `${IF_IT_FAILS} ${MARKS.undoBlocked}, and nothing would serve.`;
  return [
    // Look for an earlier warning by its mark, because the figures in its text change between two checks.
    ...(first === undefined || earlierWarnings.some((warning) => hasMark(warning, 'undoBlocked'))
      ? []
      : [`${blocked} ${reasons} ${remedies}`]),
    ...(lost === '' ? [] : [`${IF_IT_FAILS} its undo cannot bring back: ${lost}.`]),
    ...(unchecked === undefined ? [] : [`${IF_IT_FAILS} its undo needs ${unchecked}. Idunn cannot check that.`]),
  ].filter((warning) => !earlierWarnings.includes(warning));
}

/** The warnings of `judgeUndo`. They are shown before the old version stops, and not only with the result. */
export const undoWarnings = ({ warnings = [] }: TransactionRecord): readonly string[] =>
  warnings.filter((warning) => startsWithMark(warning, 'ifMigrationFails'));

function candidateOf({ state }: TransactionRecord): Deployable | null {
  if (state.phase === 'draining') return state.admitted;
  if (state.phase === 'returning') return state.candidate.subject;
  return 'passage' in state && state.passage !== null ? state.passage.successor.subject : null;
}

/**
 * Drops the database clone that was kept for the undo. This happens after the admission, or just before the transaction
 * ends otherwise, because no request is held at those times.
 */
export function* discardUndoFirst(tx: TransactionRecord, e: DeployEvidence, decision: Decision): Steps<Decision> {
  const { migration } = tx;
  const isOver = tx.state.phase === 'draining' || (decision.kind === 'persist' && decision.leaves === 'end');
  if (!isOver || migration?.epoch === undefined) return decision;
  const subject = isUndone(migration) ? candidateOf(tx) : null;
  if (subject === null || !traitsOf(planOf(e, subject.plan).state).hasServer) return decision;
  const grant = grantFor(tx, subject, planOf(e, subject.plan), migration);
  yield* bestEffort(e, { kind: 'discard-undo', ...grant }, 'the copy for the undo to be dropped');
  return decision;
}
