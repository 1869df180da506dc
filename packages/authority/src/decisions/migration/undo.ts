import { codeVersionOf, traitsOf } from '@idunn/config';
import type { Refusal } from '@idunn/kernel';
import { hasMark, startsWithMark } from '@idunn/kernel/messages';
import { type Migration, movesFrom, type OpenCut } from '../../records/migration.ts';
import { agreedPosition } from '../checks/rows.ts';
import { backupVersionOf } from '../data-version/version.ts';
import { stopKeptAfter } from '../handover/kept.ts';
import type { HandoverContext } from '../handover/progress.ts';
import { holdRoute, keepHolding } from '../handover/route-hold.ts';
import { beginReturn } from '../recovery/abandon.ts';
import { spend, unpublish } from '../recovery/clearing.ts';
import { isLeftUnfinished, unfinishedRemedy } from '../recovery/unfinished-restore.ts';
import { isPast } from '../steps/deadline.ts';
import { conclude, type Decision, persist, resultAbout, selfEndingWait, wait } from '../steps/decision.ts';
import type { MigrationAsks } from '../steps/effects.ts';
import { answerTo, can, isRunning, planOf } from '../steps/evidence.ts';
import { ask, bestEffort, decideBy, retryAfter, retryAtMs, type Steps } from '../steps/steps.ts';
import { partial, schemaAfterRun } from './choose.ts';
import { fitsCut, givenUp, withRefusal } from './cut.ts';
import { grantFor, revokeGrant } from './grant.ts';
import { undoMoveIn } from './move-in.ts';
import { awaitRows, finishMove, vacate } from './rows.ts';

export const grantOf = ({ tx, handover, plan }: HandoverContext, migration: Migration): MigrationAsks =>
  grantFor(tx, handover.successor.subject, plan, migration);

/**
 * Undoes a failed deployment that no client has reached. Restores the state if that is allowed. Otherwise nothing
 * serves.
 */
export const undo = (h: HandoverContext, migration: Migration, why: Refusal): Decision =>
  keepHolding(h, decideBy(undoSteps(h, migration, why)));

function* undoSteps(h: HandoverContext, migration: Migration, why: Refusal): Steps<Decision> {
  const { e, plan, handover, state } = h;
  if (movesFrom(migration)) return yield* undoMoveIn(h, migration, why);
  if (migration.step === 'restored') return yield* resume(h, migration, why);
  if (migration.restoreEpoch !== undefined) return yield* restore(h, migration, why, migration.restoreEpoch);
  // Every way back needs the database server, and only its row shows that no later holder has written (P6).
  // The server may be gone for good, so a stop that has waited too long ends the undo without a restore.
  const whyAway = traitsOf(plan.state).hasServer && e.rows.kind === 'unknown' ? e.rows.because : null;
  if (whyAway !== null && e.overdueStop === undefined) yield awaitRows({ ...h, untilMs: null }, whyAway);

  yield* spend(e, handover.successor.launch, plan, { wholeTree: true, graceMs: plan.deadlines.relinquishMs });
  if (!migration.keepsUnchanged) yield* stopKeptAfter(e, plan, handover.successor.launch.id);
  if (!(yield* mayHaveChanged(h, migration)) || migration.withoutBackup || migration.keepsUnchanged) {
    if (h.progress.at === 'moving' && !isPast(e, h.untilMs)) yield* finishMove(h, migration.from);
    return yield* resume(h, migration, why);
  }
  if (whyAway !== null) return yield* halt(h, migration, why, 'Its database server is away, so nothing is restored.');
  if (yield* isUnchanged(h, migration)) return yield* resume(h, migration, why);

  yield* markPartial(h, migration);
  if (!migration.reversible) return yield* halt(h, migration, why, 'The migration is irreversible, so nothing serves.');
  if (migration.served)
    return yield* halt(h, migration, why, 'The new version may have worked, so nothing is restored.');
  const restoreEpoch = Math.max(e.target.highestEpoch, handover.move?.to.epoch ?? 0) + 1;
  return persist(state, { migration: { ...migration, restoreEpoch }, target: { highestEpoch: restoreEpoch } });
}

/**
 * Ends the migration's run, and returns whether the state may have changed. The state is untouched only if the grant
 * was never used (I10).
 */
function* mayHaveChanged(h: HandoverContext, migration: Migration): Steps<boolean> {
  if (migration.step !== 'rehearsed' && migration.step !== 'backed-up') return true;
  if (leavesLoginOpen(h, migration)) return migration.step === 'backed-up';
  return (yield* revokeGrant(h.e, grantOf(h, migration))) !== null;
}

/**
 * True if a stop has waited too long for the database server to lock the migration out. It is then enough that the
 * migration's processes are gone, because the next restore or deployment locks every earlier role (P2).
 */
function leavesLoginOpen(h: HandoverContext, migration: Migration): boolean {
  const { e } = h;
  if (e.overdueStop === undefined || e.rows.kind !== 'unknown' || can(e).runsPods) return false;
  const revoked = answerTo(e, { kind: 'revoke-migration', ...grantOf(h, migration) })?.outcome;
  return revoked?.ok === false && hasMark(revoked.refusal.reason, 'loginOpen');
}

/**
 * Whether the state still equals its backup. Most migrations fail inside one database transaction, and then even an
 * irreversible one needs no restore. After a successful run, the comparison is made only if the schema is the same,
 * because otherwise the lease row no longer fits the incumbent.
 */
function* isUnchanged(h: HandoverContext, migration: Migration): Steps<boolean> {
  const { step, from, to, database } = migration;
  if (step !== 'backed-up' && (from !== to || database === undefined)) return false;
  const effect = { kind: 'compare-state', ...grantOf(h, migration) } as const;
  if (answerTo(h.e, effect) === undefined) yield* holdRoute(h);
  return (yield* bestEffort(h.e, effect, 'the comparison of the state with its backup', 1)) === 'unchanged';
}

/**
 * Marks the state itself as half migrated, so that every copy carries the mark. A full disk delays this step only
 * briefly.
 */
function* markPartial(h: HandoverContext, { step, from, reversible }: Migration): Steps {
  const { tx, e, plan } = h;
  const isNeeded = e.target.cut?.once === true || !reversible;
  if (step !== 'backed-up' || !isNeeded || h.progress.at === 'unreadable') return;
  const mark = partial(from);
  const isTried = Object.values(e.answers).some(({ effect }) => effect.kind === 'swap' && effect.stateSchema === mark);
  const untilMs = tx.clock.startedAt.monotonicMs + plan.deadlines.handoverMs;
  if (agreedPosition(e.rows) === null && h.progress.at !== 'moving') return;
  if (!isTried || !isPast(e, untilMs)) yield* vacate({ ...h, untilMs: isTried ? untilMs : h.untilMs }, mark);
}

/** Restores the backup like any other: every process is gone, and the rows name no holder under the next epoch. */
function* restore(h: HandoverContext, migration: Migration, why: Refusal, epoch: number): Steps<Decision> {
  const { tx, e, handover } = h;
  const { backup: file, digest, from: stateSchema, earlier = null } = migration;
  if (file === null || digest === undefined) throw new Error('nothing runs without a backup');
  const requester = { id: tx.id, actor: tx.actor, askedAtMs: tx.intakeAt.wallMs };
  const replaced = {
    ...backupVersionOf(e),
    revision: codeVersionOf(handover.successor.subject),
    afterFailure: true,
  } as const;
  const request = { ...requester, file, digest, epoch, stateSchema, over: null, replaced };
  const effect = {
    kind: 'replace-state',
    plan: handover.successor.subject.plan,
    request,
    undoes: [stateSchema],
  } as const;

  if (answerTo(e, effect) === undefined) yield* holdRoute(h);
  if (isRunning(e, effect)) yield selfEndingWait(`the restore of ${file}`, 'it ends by itself');
  const answered = yield* ask(e, effect);
  if (answered.outcome.ok) {
    const row = { epoch, activation: null };
    const state = { ...h.state, passage: { ...handover, move: { from: row, to: row } } };
    // Warn only about kept databases, because nothing deletes them. A kept file is deleted with the other backups.
    const { keptIn, warnings: lacks = [] } = answered.outcome.value;
    const keptDatabases = keptIn.filter((place) => startsWithMark(place, 'keptDatabase'));
    const warnings = [...keptDatabases.map((place) => `The failed migration's data is still in ${place}.`), ...lacks];
    return persist(state, {
      migration: { ...migration, step: 'restored' },
      cut: earlier,
      ...(warnings.length > 0 && { warnings }),
    });
  }

  const { code, reason } = answered.outcome.refusal;
  // Wait for room, a missing disk or a database server, unless another command is queued. If the obstacle stays for
  // good, the wait must not block the command that gives the service a state again.
  const mayPass = code === 'backup-no-space' || code === 'state-gone' || code === 'postgres-unavailable';
  const awaitsState = mayPass && e.target.queue.length === 1;
  // A driver that threw may already have begun the restore, so a driver fault is retried too (I10).
  const mayHaveBegun = code === 'restore-unfinished' || code === 'driver-fault';
  if (mayHaveBegun ? isLeftUnfinished(e, h.plan) : !awaitsState) {
    return yield* halt(h, migration, why, `The restore failed, so nothing serves: ${reason}`);
  }
  const remedy = mayHaveBegun ? unfinishedRemedy(answered.outcome.refusal, h.plan) : answered.outcome.refusal.remedy;
  const unfinished = { wakeAtMs: retryAtMs(answered), incident: 'restore-unfinished' } as const;
  return retryAfter(e, effect, wait(`the restore of ${file}: ${reason}`, remedy, unfinished));
}

/**
 * Lets the incumbent return, now that the state is as it was at the fence. Gives up instead if an earlier migration
 * made the state incompatible with the incumbent.
 */
function* resume(h: HandoverContext, migration: Migration, why: Refusal): Steps<Decision> {
  const { e, handover } = h;
  const cut = migration.backup === null ? e.target.cut : migration.earlier;
  const [incumbent] = handover.predecessors;
  if (cut !== undefined && (incumbent === undefined || !fitsCut(cut, planOf(e, incumbent.plan)))) {
    return yield* giveUp(h, givenUp(why, cut, h.plan, 'Nothing serves.'), cut);
  }
  return { ...beginReturn(e, handover, why), cut: cut ?? null };
}

/**
 * Fails closed. The row names no holder and has the last schema that was reached, so a fixed build can continue from
 * there.
 */
function* halt(h: HandoverContext, migration: Migration, why: Refusal, because: string): Steps<Decision> {
  const { e, plan } = h;
  const { cut } = e.target;
  if (cut === undefined) throw new Error('nothing runs before its cut is recorded');
  const isWritable = h.progress.at !== 'unreadable' && !isPast(e, h.untilMs);
  const reached = schemaAfterRun(plan, migration);
  if (migration.step === 'migrated' && isWritable) yield* vacate(h, cut.whole ? reached : partial(reached));
  return yield* giveUp(h, givenUp(why, cut, plan, because), cut);
}

/**
 * Frees the target for `idunn restore` or `idunn up`. `target.cut` keeps the incident open and blocks automatic
 * restarts.
 */
function* giveUp(h: HandoverContext, why: Refusal, cut: OpenCut): Steps<Decision> {
  const { e, plan, state } = h;
  const { subject, launch } = h.handover.successor;
  if (plan.route !== null) yield* bestEffort(e, { kind: 'empty-route', plan: subject.plan }, 'an empty route');
  yield* unpublish(e, subject, launch);
  return conclude(state, 'operator-required', resultAbout(subject, why), { cut: withRefusal(cut, why) });
}
