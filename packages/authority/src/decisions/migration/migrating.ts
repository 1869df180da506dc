import { codeVersionOf } from '@idunn/config';
import { refusal } from '@idunn/kernel';
import { breaksIncumbent, fencedMigration, type Migration, movesFrom, type OpenCut } from '../../records/migration.ts';
import { lastServed } from '../../records/target.ts';
import { passPermit } from '../checks/permit.ts';
import { backupVersionOf } from '../data-version/version.ts';
import { stopCompanions } from '../handover/companions.ts';
import { podsEndMs } from '../handover/context.ts';
import { stopPredecessors } from '../handover/fence.ts';
import { type HandoverContext } from '../handover/progress.ts';
import { quiesceMs, quiesceRoute } from '../handover/quiesce.ts';
import { holdRoute, keepHolding } from '../handover/route-hold.ts';
import { expiredBy, whyCancelled } from '../operator/withdrawing.ts';
import { pinCopy } from '../region/announce.ts';
import { isPast, outOfTime, overdue } from '../steps/deadline.ts';
import { type Decision, type Persist, persist } from '../steps/decision.ts';
import { attempt, decideBy, type FallibleSteps, fail, type Steps } from '../steps/steps.ts';
import {
  earlierSchemas,
  isOlderThan,
  isPartial,
  limitMs,
  migratesAtStart,
  named,
  runsNothing,
  runsOnce,
  schemaAfterRun,
  stepsOf,
  unmarked,
} from './choose.ts';
import { incumbentOn } from './findings.ts';
import { failedRun } from './grant.ts';
import { moveIn } from './move-in.ts';
import { awaitRows, finishMove, isOvertaken, isVacant, vacate } from './rows.ts';
import { grantOf, undo } from './undo.ts';
import { judgeUndo } from './undo-outlook.ts';

/**
 * The first half of a migrating handover: fence, back up, migrate. Returns `null` once the state is ready for the
 * candidate, which is then launched and granted as in any handover. The freeze is not read in between (I8).
 */
export function decideMigration(context: HandoverContext): Decision | null {
  const { tx, state } = context;
  const migration = fencedMigration(tx);
  if (migration === undefined || isOvertaken(context)) return null;
  if (migration.failure === undefined && (migration.step === 'migrated' || migration.step === 'proven')) return null;
  const h = { ...context, untilMs: tx.clock.startedAt.monotonicMs + stepMs(context, migration) + quiesceMs(context) };
  if (migration.failure !== undefined) return undo(h, migration, migration.failure);
  const next = decideBy(migrate(h, migration));
  if (next.kind !== 'failure') return keepHolding(h, next);
  return persist(state, { migration: { ...migration, failure: next.why }, clock: 'restart' });
}

/**
 * The time allowed for the migration's current step. It includes `sealMs`, since a backup may take as long as a build.
 */
function stepMs({ plan }: HandoverContext, migration: Migration): number {
  const { handoverMs, stopMs, sealMs } = plan.deadlines;
  if (migration.step === 'ran') return handoverMs;
  return handoverMs + stopMs + sealMs + (migration.step === 'backed-up' ? limitMs(plan, migration, 'run') : 0);
}

function* migrate(h: HandoverContext, migration: Migration): FallibleSteps<Decision> {
  const { tx, e, untilMs } = h;
  if (tx.withdrawal !== null && migration.step !== 'ran')
    yield fail(whyCancelled(tx) ?? expiredBy(tx.withdrawal.actor, named(migration)));
  if (migration.step !== 'ran') yield* passPermit({ tx, e, subject: h.handover.successor.subject }, 'restart');
  const limit = migration.step === 'ran' ? 'handoverMs' : 'sealMs';
  if (isPast(e, untilMs)) yield fail(outOfTime(`Time ran out in ${named(migration)}.`, h.plan, limit));

  if (migration.step === 'rehearsed' && movesFrom(migration)) return yield* moveIn(h, migration);
  if (migration.step === 'rehearsed') return yield* fenceAndBackUp(h, migration);
  yield* holdRoute(h);
  if (migration.step === 'ran') return yield* recordSchema(h, migration);

  const what = `${named(migration)}; its rehearsal took ${Math.ceil(migration.expectedGapMs ?? 0)} ms`;
  const remedy = `it ends by itself; idunn expire ${tx.target} stops it`;
  const grant = grantOf(h, migration);
  const incumbent = grant.upgrades && incumbentOn(e, h.plan);
  // The driver consumes the grant before the program starts, so a retry never runs the program again (I6).
  const end = yield* attempt(
    e,
    { kind: 'migrate', ...grant, ...(incumbent && { incumbent }) },
    { what, remedy, untilMs },
  );

  const ran = { ...migration, tookMs: end.tookMs };
  const foreignMs = end.programMs ?? end.tookMs;
  const changes = { clock: 'restart', foreignMs, ...(end.warnings && { warnings: end.warnings }) } as const;
  if (end.outcome === 'succeeded') return persist(h.state, { ...changes, migration: { ...ran, step: 'ran' } });
  return persist(h.state, { ...changes, migration: { ...ran, failure: failedRun(migration, end) } });
}

/** Records the migration in `target.cut` before it runs, so that no old build starts on the result (I6). */
function* fenceAndBackUp(h: HandoverContext, migration: Migration): FallibleSteps<Persist> {
  const { tx, e, plan, progress } = h;
  if (!isVacant(h)) {
    const { handoverMs, stopMs } = plan.deadlines;
    const fenceMs = tx.clock.startedAt.monotonicMs + handoverMs + 2 * stopMs + podsEndMs(h) + quiesceMs(h);
    const fencing = { ...h, untilMs: fenceMs };
    const late = refusal('fence-not-proven', 'The old version did not stop writing by the deadline.');
    if (isPast(e, fenceMs)) yield fail(overdue(late, plan, 'handoverMs'));
    if (progress.at === 'unreadable') yield awaitRows(fencing, progress.detail);
    yield* stopCompanions(fencing);
    yield* quiesceRoute(fencing);
    yield* holdRoute(fencing);
    yield* stopPredecessors(fencing);
    yield* finishMove(fencing, migration.from);
  }

  yield* holdRoute(h);
  yield* pinCopy(h);
  const step = runsNothing(plan, migration) ? 'ran' : 'backed-up';
  if (migration.withoutBackup) return persist(h.state, { migration: { ...migration, step }, clock: 'restart' });

  const backingUp = {
    what: `the backup before ${named(migration)}`,
    code: 'backup',
    untilMs: h.untilMs,
    failFast: true,
  } as const;
  const version = backupVersionOf(e);
  const taken = yield* attempt(e, { kind: 'back-up', ...grantOf(h, migration), version }, backingUp);
  const { file: backup, digest } = taken;

  // Check again that the migration can be undone. Since the rehearsal, a database session may have begun, or the clone
  // for the undo may have failed.
  const warnings = lastServed(e.target) === null ? [] : yield* judgeUndo(tx, plan, migration, taken.undo);

  const { from, to } = migration;
  const earlier = e.target.cut;
  const first = { transaction: tx.id, from, backup, plan: lastServed(e.target)?.plan ?? null };
  // For a half-migrated state, keep the backup that was taken before its first migration.
  const once = stepsOf(plan, migration).some(runsOnce) ? ({ once: true } as const) : {};
  const cut: OpenCut = { ...first, ...once, ...(earlier?.whole === false ? earlier : {}), to, whole: false };

  const next = { ...migration, step, backup, digest, ...(earlier && { earlier }) } as const;
  const broken = breaksIncumbent(migration) && earlier === undefined ? lastServed(e.target) : null;
  const target = broken && { target: { beforeBreak: { backup, revision: codeVersionOf(broken) } } };
  return persist(h.state, {
    migration: next,
    cut,
    ...target,
    ...(warnings.length > 0 && { warnings }),
    clock: 'restart',
  });
}

/** Writes the state's new schema into the row, even if the candidate never gets the lease. */
function* recordSchema(h: HandoverContext, migration: Migration): Steps<Persist> {
  const { plan } = h;
  const reached = schemaAfterRun(plan, migration);
  yield* vacate(h, reached);
  const next = { ...migration, step: 'migrated' } as const;
  // If the service itself repairs a half-finished migration at its start, `target.cut` stays unchanged, so it still
  // records that a migration program ran.
  const untilStart = isPartial(reached) ? {} : cutAfterRun(h, false);
  const changes = migratesAtStart(plan, migration) ? untilStart : completion(h, migration);
  return persist(h.state, { ...changes, migration: next, clock: 'restart' });
}

function cutAfterRun({ e: { target } }: HandoverContext, whole: boolean): Pick<Persist, 'cut'> {
  if (target.cut === undefined) return {};
  const { once: _, ...cut } = target.cut;
  return { cut: { ...cut, whole } };
}

/** The changes to record once the state is completely migrated to the new schema. */
function completion(h: HandoverContext, migration: Migration): Partial<Persist> {
  const [from, to] = [unmarked(migration.from), migration.to];
  const known = h.e.target.migrated?.left ?? earlierSchemas(h.plan);
  const passed = [...known, from, ...stepsOf(h.plan, migration).flatMap((step) => step.from.map(unmarked))];
  // On a restored state, an earlier schema stays marked as earlier, because the later state may be restored too. Only a
  // migration back to that schema clears the mark.
  const staysEarlier = known.includes(to) && (from === to || !isOlderThan(to, from, known));
  const left = [...new Set(passed)].filter((schema) => schema !== to || staysEarlier).slice(-64);
  return { ...cutAfterRun(h, true), target: { migrated: { left, to } } };
}

/**
 * Marks the migration as proven before the route is published. From then on, restoring the backup could drop writes
 * that were acknowledged to clients.
 */
export function* recordProven(h: HandoverContext): Steps {
  const migration = fencedMigration(h.tx);
  if (migration?.step !== 'migrated' || h.kind !== 'deployment') return;
  yield persist(h.state, { ...completion(h, migration), migration: { ...migration, step: 'proven' } });
}
