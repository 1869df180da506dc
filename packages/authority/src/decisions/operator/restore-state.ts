import { type Plan, traitsOf } from '@idunn/config';
import { type Digest, type Refusal, refusal, restoreSourceOf } from '@idunn/kernel';
import { COMMITS_LIMIT } from '../../records/data-version.ts';
import { launchOf } from '../../records/replica.ts';
import type { RestoreIntent } from '../../records/restore.ts';
import { lastServed, onDuty } from '../../records/target.ts';
import type { StateOf, TransactionRecord } from '../../records/transaction.ts';
import { planRecord } from '../candidate/preparing.ts';
import { isOwnClaim, judgeClaim } from '../checks/claim.ts';
import { incumbentsOf, unprovableEnd } from '../checks/lease-check.ts';
import { checkServingFiles } from '../checks/release-files.ts';
import { backupVersionOf } from '../data-version/version.ts';
import { awaitJobs, interruptionWarnings } from '../jobs/interrupted.ts';
import { mayMove, moved } from '../machine/moving.ts';
import { shellWord } from '../migration/cut.ts';
import { unpublish } from '../recovery/clearing.ts';
import { isLeftUnfinished, unfinishedRemedy } from '../recovery/unfinished-restore.ts';
import { acceptState } from '../state/steps.ts';
import { isPast, plannedUntilMs, unplanned } from '../steps/deadline.ts';
import {
  conclude,
  type Decision,
  type Persist,
  persist,
  resultAbout,
  selfEndingWait,
  wait,
} from '../steps/decision.ts';
import type { EffectOf, EffectResult } from '../steps/effects.ts';
import { type DeployEvidence, isGone, isRunning, planOf } from '../steps/evidence.ts';
import {
  ask,
  attempt,
  type FallibleSteps,
  fail,
  failOn,
  outcomeOf,
  retryAfter,
  retryAtMs,
  type Steps,
} from '../steps/steps.ts';
import { checkCode, deploymentAfter, downUntilDeployed } from './restore-code.ts';
import { awaitGroup, awaitParts, isWaitingForGroup } from './restore-group.ts';
import { mixesVersions, restoresPath, whyNoPath } from './restore-path.ts';
import { takeToStop } from './stop-everything.ts';

const NOTED_PATH_LIMIT = 200;
const AFTER_FAILURE = 'This backup holds what a failed deployment left, which may be half migrated.';

/**
 * Checks the backup for `idunn restore`, and records the intent to restore it. The service is untouched until then, so
 * a failure only rejects the request (I7).
 */
export function* beginRestore(tx: TransactionRecord, e: DeployEvidence, file: string): FallibleSteps<Decision> {
  const digest = tx.state.phase === 'planned' ? tx.state.plan : undefined;
  if (restoresPath(tx)) yield* failOn(whyNoPath(tx, e, isMoving(e)));
  if (digest === undefined) return yield* choosePlan(tx, e);
  const plan = planOf(e, digest);
  if (plan.state === null)
    return yield* planFirstDatabase(tx, e, refusal('backup-not-accepted', `${tx.target} keeps no state.`));
  if (isMoving(e) && plan.machine !== e.boundTo) {
    const reason = `The restore was planned for ${plan.machine}, and the binding now names ${e.boundTo}.`;
    yield fail(refusal('machine-changed', reason, { remedy: 'Run the command again.' }));
  }

  const claimedEpoch = yield* checkClaim(tx, e, plan);
  yield* failOn(unprovableEnd(e, incumbentsOf(e)));

  const verifying = { what: `the check of ${restoreSourceOf(file).file}`, untilMs: null, failFast: true };
  const current = onDuty(e.target);
  const verification = {
    restore: tx.id,
    plan: digest,
    file,
    ...(current?.plan === digest ? ({ restarts: true } as const) : {}),
    ...('keepsDatabase' in tx.request && ({ keepsDatabase: true } as const)),
    ...sourceOf(tx),
  };
  const accepted = extraSchemas(e, plan, e.restoreCode !== undefined);
  const verified = yield* outcomeOf(e, { kind: 'verify-backup', ...verification, ...accepted }, verifying);
  if (!verified.ok) {
    const why = verified.refusal;
    return why.code === 'postgres-not-used' ? yield* planFirstDatabase(tx, e, why) : yield fail(why);
  }
  const backup = verified.value;

  const deployment = yield* checkCode(tx, e, backup);
  if (!isWaitingForGroup(e)) yield* awaitJobs(tx, e);
  // Do not stop the service if its release could not start again.
  const checksFiles = deployment === null && !isWaitingForGroup(e);
  if (checksFiles && current?.plan === digest && !isGone(e, current.document.activation)) {
    const files = yield* checkServingFiles(e, current, plan, tx.id);
    if (!files.ok) yield fail(files.refusal);
  }

  yield* awaitGroup(tx, e);
  const taking = yield* takeToStop(tx, e);
  const restore = restoreIntent(e, plan, backup, claimedEpoch);
  const doubt = backup.unverified === true ? ', in which a running server’s files may not be consistent' : '';
  const warnings = [
    ...(backup.warnings ?? []),
    ...(backup.afterFailure ? [AFTER_FAILURE] : []),
    ...interruptionWarnings(tx, e),
  ];
  return {
    ...taking,
    state: { phase: 'stopping', plan: digest, gone: false, restore },
    ...restoredVersion(tx, e, backup, deployment),
    entered: [{ phase: 'stopping', note: `to restore ${restoredPart(file)} of ${backup.takenAt}${doubt}` }],
    target: { ...taking.target, ...(isMoving(e) && moved(e, plan).target), highestEpoch: restore.epoch },
    ...(warnings.length > 0 && { warnings }),
  };
}

/**
 * The version that the data has after the restore. A single path leaves it as it is. But if that path brings a database
 * of other code, the data belongs to no one commit, and its version is unknown as after a dump.
 */
function restoredVersion(
  tx: TransactionRecord,
  e: DeployEvidence,
  backup: EffectResult<'verify-backup'>,
  deployment: string | null,
): Pick<Persist, 'restore'> {
  const unknown = { transaction: tx.id, revision: null, migratedBy: [] };
  if (restoresPath(tx)) return mixesVersions(e, backup) ? { restore: unknown } : {};
  const restore = {
    transaction: tx.id,
    revision: backup.revision ?? null,
    migratedBy: backup.migratedBy?.slice(0, COMMITS_LIMIT) ?? [],
    ...(backup.images && { images: backup.images }),
    ...(deployment !== null && { deployment }),
  };
  return { restore };
}

/** Names what a restore replaces, in a note of limited length. */
function restoredPart(file: string): string {
  const { path } = restoreSourceOf(file);
  return path === undefined ? 'the state' : `${path.slice(0, NOTED_PATH_LIMIT).toWellFormed()} from the backup`;
}

const sourceOf = ({ request }: TransactionRecord): { readonly fromService?: string } =>
  request.kind === 'restore' && request.fromService !== undefined ? { fromService: request.fromService } : {};

/** A target that is down is restored on the machine of its binding, because its old machine may be lost. */
const isMoving = ({ boundTo, target }: DeployEvidence): boolean => boundTo !== undefined && mayMove(target);

/**
 * Lists the schemas that a backup may have although the plan does not accept them: those before and after a migration.
 * Accepting them is safe because no build starts on them: the target is down, goes down, or loses its failed candidate.
 * The next deployment finds the schema in the lease rows.
 */
function extraSchemas(
  { target }: DeployEvidence,
  { transition }: Plan,
  goesDown: boolean,
): { readonly undoes?: readonly string[] } {
  const known = target.migrated === undefined ? [] : [...target.migrated.left, target.migrated.to];
  const others = [...known, ...(transition?.migrations.flatMap(({ from }) => from) ?? [])];
  const isDown = goesDown || onDuty(target) === null;
  const undoes = [...(target.cut?.plan === null ? [target.cut.from] : []), ...(isDown ? others : [])];
  return undoes.length === 0 ? {} : { undoes };
}

/** Idunn replaces only a state that this target may own (I1). Returns the highest epoch in the state's claim. */
function* checkClaim(tx: TransactionRecord, e: DeployEvidence, plan: Plan): FallibleSteps<number> {
  const claim = judgeClaim(tx, e, plan);
  if (claim.kind === 'refused') return yield fail(claim.why);
  if (claim.kind === 'unknown')
    return yield fail(refusal('claim-unreadable', `Nothing is restored: ${claim.because}.`));
  return claim.highestEpoch;
}

/** The restored rows get an epoch above every one that is known, so that none is granted twice (I5). */
function restoreIntent(
  e: DeployEvidence,
  plan: Plan,
  backup: EffectResult<'verify-backup'>,
  claimedEpoch: number,
): RestoreIntent {
  // The rows may be unreadable, because a restore is often run on a damaged state.
  const rowEpochs = e.rows.kind === 'seen' ? Object.values(e.rows.value).map((row) => row.epoch) : [];
  const epoch = Math.max(e.target.highestEpoch, claimedEpoch, backup.epoch, ...rowEpochs) + 1;
  const over = e.claim.kind === 'seen' && !isOwnClaim(plan, e.claim.value) ? e.claim.value : null;
  return { digest: backup.digest, stateSchema: backup.stateSchema, epoch, over };
}

/**
 * Chooses the plan that opens the restored state: the plan that served last, or on a new machine the plan that `idunn
 * up` would deploy.
 */
function* choosePlan(tx: TransactionRecord, e: DeployEvidence): FallibleSteps<Persist> {
  // A candidate that failed after its migration may hold the lease, but the restore uses the plan of the previous
  // build.
  const last = e.target.cut?.plan ?? lastServed(e.target)?.plan;
  if (last !== undefined && !isMoving(e)) return persist({ phase: 'planned', plan: last });
  return withPlan(tx, yield* nextPlan(tx, e));
}

/**
 * Plans the restore for a service whose next build is its first with a database server. The data goes in first, so that
 * the service never serves an empty database. Fails with `otherwise` if the next build has no server.
 */
function* planFirstDatabase(tx: TransactionRecord, e: DeployEvidence, otherwise: Refusal): FallibleSteps<Persist> {
  const { target } = tx;
  const plan = yield* nextPlan(tx, e);
  if (!traitsOf(plan.state).hasServer) yield fail(otherwise);
  if (onDuty(e.target) !== null) {
    const reason = `${target} still runs on its old database, so what it writes after the dump would be lost.`;
    const remedy = `Run idunn down ${target}, dump the database again, restore that file, and run idunn up ${target}.`;
    yield fail(refusal('backup-not-accepted', reason, { remedy }));
  }
  return withPlan(tx, plan);
}

/** What `idunn up` would deploy. */
function* nextPlan(tx: TransactionRecord, e: DeployEvidence): FallibleSteps<Plan> {
  const untilMs = plannedUntilMs(tx, e);
  if (isPast(e, untilMs)) yield fail(unplanned(tx.target, e));
  const what = 'the source and its plan';
  const { plan } = yield* attempt(e, { kind: 'plan', ref: null }, { what, code: 'plan', untilMs, failFast: true });
  return plan;
}

function withPlan(tx: TransactionRecord, plan: Plan): Persist {
  const { digest, extra } = planRecord(tx, plan);
  return persist({ phase: 'planned', plan: digest }, { extra });
}

/**
 * Replaces the state once every process is gone. The target stays locked until the state is complete, either old or
 * new. Then continuity restarts the current replica (I9), unless the backup's commit is deployed.
 */
export function* replaceState(
  tx: TransactionRecord,
  e: DeployEvidence,
  state: StateOf<'stopping'>,
  file: string,
): Steps<Decision> {
  const { plan, restore } = state;
  if (plan === undefined || restore === undefined) throw new Error('a restore stops nothing without its intent');
  const command = { id: tx.id, file, actor: tx.actor, askedAtMs: tx.intakeAt.wallMs };
  const request = { ...command, ...restore, ...sourceOf(tx), replaced: backupVersionOf(e) };
  const followedBy = deploymentAfter(tx, e);
  const accepted = extraSchemas(e, planOf(e, plan), followedBy !== undefined);
  const effect: EffectOf<'replace-state'> = { kind: 'replace-state', plan, request, ...accepted };

  if (isRunning(e, effect)) yield selfEndingWait('the copy of the old state, and its replacement', 'it ends by itself');
  const answered = yield* ask(e, effect);
  const { outcome } = answered;
  // Continuity restarts the service without a back-off. It was stopped on purpose, and a bad state may have caused its
  // earlier crashes.
  const target = { restoredAt: e.now };
  if (outcome.ok) {
    const warnings = [...(outcome.value.warnings ?? []), ...(yield* awaitParts(tx, e))];
    // One path does not make up for other data that is lost, so it does not accept what the root holds now (I15).
    const knownState = restoresPath(tx) ? {} : yield* acceptState(e, planOf(e, plan));
    const down = followedBy && (yield* downUntilDeployed(tx, e));
    const dropped = down?.target ?? (yield* dropMigrated(e, plan));
    const current = onDuty({ ...e.target, ...dropped });

    const { keptIn } = outcome.value;
    const replaced = restoresPath(tx) ? 'what the path held' : 'the state';
    const keptNote = keptIn.length === 0 ? {} : { note: `${replaced} before is kept in ${keptIn.join(' and ')}` };
    const extra = [{ kind: 'takeover', id: tx.target, value: null }, ...(down?.extra ?? [])] as const;
    const entered = [{ phase: 'complete', ...keptNote }] as const;
    const about = { ...resultAbout(current, null), ...(followedBy && { revision: followedBy.ref }) };
    return conclude({ phase: 'complete' }, 'done', about, {
      entered,
      extra,
      target: { ...target, ...dropped, ...knownState },
      cut: null,
      ...(warnings.length > 0 && { warnings }),
      ...(followedBy && { followedBy }),
    });
  }

  const { code, reason } = outcome.refusal;
  // A driver that threw may already have begun the replacement, so a driver fault is retried too (I10).
  if (code !== 'restore-unfinished' && code !== 'driver-fault') {
    return conclude(state, 'aborted', resultAbout(onDuty(e.target), outcome.refusal), { target });
  }
  if (isLeftUnfinished(e, planOf(e, plan))) {
    const flags = (followedBy ? ' --with-code' : '') + (e.restoreGroup?.own.role === 'app' ? ' --with-parts' : '');
    const source = restoreSourceOf(file);
    const only = source.path === undefined ? '' : ` --path ${shellWord(source.path)}`;
    const command = `idunn restore ${tx.target} --from ${shellWord(source.file)}${only}${flags}`;
    const remedy = `The data may still be what it was before. Remove the cause, and run: ${command}`;
    const why = refusal('restore-unfinished', `A later command ended the restore unfinished: ${reason}`, { remedy });
    return conclude(state, 'operator-required', resultAbout(onDuty(e.target), why), { target });
  }
  const remedy = unfinishedRemedy(outcome.refusal, planOf(e, plan));
  const unfinished = { wakeAtMs: retryAtMs(answered), incident: 'restore-unfinished' } as const;
  return retryAfter(e, effect, wait(`the replacement of the state: ${reason}`, remedy, unfinished));
}

/** A candidate that was stranded on the migrated state is not restarted on the restored one. */
function* dropMigrated(e: DeployEvidence, plan: Digest): Steps<{ readonly stranded?: null }> {
  const { cut, stranded } = e.target;
  if (cut === undefined || stranded === null || stranded.plan === plan) return {};
  yield* unpublish({ ...e, target: { ...e.target, stranded: null } }, stranded, launchOf(stranded));
  return { stranded: null };
}
