import { refusal } from '@idunn/kernel';
import type { Migration } from '../../records/migration.ts';
import type { Deployable } from '../../records/replica.ts';
import type { TransactionRecord } from '../../records/transaction.ts';
import { awaitObserver, blockedBy, type CandidateContext, lookAgain } from '../candidate/intent.ts';
import { judgeClaim } from '../checks/claim.ts';
import { passStartGate } from '../checks/graph.ts';
import { agreedPosition } from '../checks/rows.ts';
import { backupVersionOf } from '../data-version/version.ts';
import { passFreeze } from '../operator/freeze.ts';
import { late } from '../recovery/failing.ts';
import { isPast, overdue } from '../steps/deadline.ts';
import { act, type Persist, persist, selfEndingWait } from '../steps/decision.ts';
import type { Effect, EffectOf, EffectResult } from '../steps/effects.ts';
import { type DeployEvidence, planOf } from '../steps/evidence.ts';
import { attempt, type FallibleSteps, fail, type Steps } from '../steps/steps.ts';
import { limitMs, named, runsNothing } from './choose.ts';
import { failedRun, grantFor, revokeGrant } from './grant.ts';

/**
 * `activation-issued`: backs up and migrates while the incumbent serves. Returns once the candidate may start. The
 * deployment does not take the target, so continuity still restarts the incumbent (I9). A failure aborts the
 * deployment and restores nothing, because the backup lacks the incumbent's later writes (P6).
 */
export function* migrateWithOverlap(context: CandidateContext): FallibleSteps {
  const { tx, e, plan } = context;
  const { migration } = tx;
  if (migration?.overlap !== true || migration.step === 'migrated') return;
  if (migration.epoch === undefined) yield* passStartGate(context);
  // Copying the state may take as long as a build.
  const spanMs = plan.deadlines.sealMs + limitMs(plan, migration, 'run');
  const at = { ...context, untilMs: context.untilMs === null ? null : context.untilMs + spanMs };
  if (isPast(e, at.untilMs)) {
    yield fail(overdue(late(e, ['back-up', 'migrate'], `Time ran out in ${named(migration)}.`), plan, 'sealMs'));
  }
  const step = migration.epoch === undefined ? intend : migration.step === 'rehearsed' ? backUp : run;
  yield { ...(yield* step(at, migration)), clock: 'restart' };
}

function* intend(at: CandidateContext, migration: Migration): FallibleSteps<Persist> {
  const { tx, e } = at;
  // Before the data changes, earlier builds must finish draining: the rehearsal has checked only the incumbent.
  const leaving = migration.database?.changesState === true ? e.target.draining.length : 0;
  yield* blockedBy(at, leaving > 0 ? `${leaving} earlier processes that are still leaving` : null);
  yield* awaitObserver(at);
  const epoch = yield* verifiedEpoch(at);
  const freeze = yield* passFreeze(tx, e, 'activation-issued');
  const step = migration.withoutBackup ? 'backed-up' : 'rehearsed';
  return persist(tx.state, { migration: { ...migration, epoch, step }, freeze });
}

function* backUp(at: CandidateContext, migration: Migration): FallibleSteps<Persist> {
  const { file: backup, digest } = yield* underGrant(at, migration, 'back-up', `the backup before ${named(migration)}`);
  // A backup may take long, and no request waits meanwhile. So a freeze can still stop the migration (I8).
  const freeze = yield* passFreeze(at.tx, at.e, 'activation-issued');
  const step = runsNothing(at.plan, migration) ? 'migrated' : 'backed-up';
  return persist(at.tx.state, { migration: { ...migration, step, backup, digest }, freeze });
}

function* run(at: CandidateContext, migration: Migration): FallibleSteps<Persist> {
  const end = yield* underGrant(at, migration, 'migrate', named(migration));
  if (end.outcome !== 'succeeded') yield fail(failedRun(migration, end));
  const { tookMs, programMs = tookMs, warnings } = end;
  const next = { ...migration, step: 'migrated', tookMs } as const;
  return persist(at.tx.state, { migration: next, foreignMs: programMs, ...(warnings && { warnings }) });
}

/**
 * Runs the backup or the migration under the lease row's current epoch. A restart of the incumbent raises the epoch, so
 * a call that was refused under an earlier epoch is repeated.
 */
function* underGrant<K extends 'back-up' | 'migrate'>(
  at: CandidateContext,
  migration: Migration,
  kind: K,
  doing: string,
): FallibleSteps<EffectResult<K>> {
  const { tx, e, subject, plan, untilMs } = at;
  const what = `${doing}, while the old version keeps serving`;
  const code = kind === 'back-up' ? 'backup' : undefined;
  if (e.running.includes(kind))
    yield selfEndingWait(what, `it ends by itself; idunn cancel ${tx.target} stops it`, { code, untilMs });
  const epoch = yield* verifiedEpoch(at);
  const version = kind === 'back-up' && { version: backupVersionOf(e) };
  const effect: Effect = { kind, ...grantFor(tx, subject, plan, { ...migration, epoch }), ...version };
  const last = e.answers[kind];
  if (last?.outcome.ok === false && 'epoch' in last.effect && last.effect.epoch !== epoch) yield act(effect);
  return yield* attempt(e, effect as EffectOf<K>, { what, code, untilMs, failFast: kind === 'back-up' });
}

/** The row's epoch, if this fleet owns the state and has recorded that epoch (I1). */
function* verifiedEpoch(at: CandidateContext): FallibleSteps<number> {
  const { tx, e, plan } = at;
  const claim = judgeClaim(tx, e, plan);
  if (claim.kind === 'refused') yield fail(claim.why);
  if (claim.kind === 'unknown') yield lookAgain(at, claim.because, { incident: 'claim-unreadable' });
  const row = agreedPosition(e.rows);
  if (row === null) return yield lookAgain(at, 'the lease row', { incident: 'lease-row-unreadable' });
  if (row.epoch <= e.target.highestEpoch) return row.epoch;
  return yield fail(refusal('lease-row-unexpected', `The data has lease ${row.epoch}, which is in no record.`));
}

/** `aborting`: ends a run that may have begun, and locks its role out (P2). Records whether it had begun. */
export function* endOverlappingRun(tx: TransactionRecord, e: DeployEvidence, subject: Deployable | null): Steps {
  const { migration } = tx;
  if (subject === null || migration?.overlap !== true || migration.step !== 'backed-up') return;
  const end = yield* revokeGrant(e, grantFor(tx, subject, planOf(e, subject.plan), migration));
  if (end === null || migration.tookMs !== null) return;
  yield persist(tx.state, { migration: { ...migration, tookMs: end.tookMs } });
}
