import {
  asksForSnapshot,
  codeVersionOf,
  codeVersionOfPlan,
  differsOnlyInCounts,
  type Plan,
  type StateContract,
  serverStoreOf,
  traitsOf,
} from '@idunn/config';
import { type Digest, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { MARKS } from '@idunn/kernel/messages';
import type { LeaseRow } from '../../ports/lease-port.ts';
import type { StateChange } from '../../ports/migration-port.ts';
import type { DataVersion } from '../../records/data-version.ts';
import type { Migration } from '../../records/migration.ts';
import type { Deployable } from '../../records/replica.ts';
import { lastServed, onDuty, type TargetRecord } from '../../records/target.ts';
import type { TransactionRecord } from '../../records/transaction.ts';
import { awaitRestart, blockedBy, type CandidateContext, isRestarting } from '../candidate/intent.ts';
import { replayInRehearsal } from '../candidate/replaying.ts';
import { prepareStop } from '../candidate/stopping.ts';
import { currentVersion, isBehindData, needsDeployment, servedCode } from '../data-version/version.ts';
import { passFirstDatabase } from '../database/first.ts';
import { repeatsRollback } from '../operator/restore-code.ts';
import { arrivedSchemas } from '../region/home.ts';
import { asksForNewState } from '../state/steps.ts';
import { deadlineMs, isPast, nextLookMs, outOfTime, plannedUntilMs } from '../steps/deadline.ts';
import { type Decision, persist, wait } from '../steps/decision.ts';
import { type DeployEvidence, planOf } from '../steps/evidence.ts';
import { attempt, type FallibleSteps, fail, failOn, outcomeOf, repeat } from '../steps/steps.ts';
import { chooseMigration, keepsSchema, limitMs, named, SNAPSHOT_CHANGE, unmarked } from './choose.ts';
import { whyForeign, whyUnfit } from './cut.ts';
import { whyDrops } from './dropped.ts';
import { incumbentOn, isSkippable, withFindings, withoutCommand } from './findings.ts';
import { judgeNoRoom, judgeUnsaved } from './no-room.ts';
import { bringsOtherCode, describeEmptied, isOneWay, whyAskFirst, whyAskUnsaved } from './questions.ts';
import { judgeUndo } from './undo-outlook.ts';
import { suggestRollback } from './ways-back.ts';

/** Plans the deployment's migration. A refusal this early costs neither a build nor downtime (I7). */
export function* planMigration(
  tx: TransactionRecord,
  e: DeployEvidence,
  plan: Plan,
  digest: Digest,
): FallibleSteps<{ readonly migration?: Migration }> {
  const stored = plan.transition === undefined ? null : yield* currentState(tx, e, plan);
  // With `--new-state`, even the live build must migrate, because the new state may have no tables.
  const live = onDuty(e.target)?.plan;
  const isLive = live === digest || (live !== undefined && differsOnlyInCounts(plan, planOf(e, live)));
  const isMigrated = !asksForNewState(tx) && hasMigrated(currentVersion(e), plan, isLive, stored);
  const isCurrent = isMigrated || repeatsRollback(tx, e);
  const chosen = migrationFor(e.target, plan, stored, isCurrent);
  if (!chosen.ok) return yield fail(chosen.refusal);
  // Visitors wait for this start. A rehearsal would protect no incumbent, and the old machine's data is the snapshot.
  if (e.isResuming && asksForSnapshot(plan) && onDuty(e.target) === null && e.target.cut === undefined) return {};
  if (chosen.value !== null) return { migration: chosen.value };
  if (arrivedSchemas(e.target, e.home) === undefined) yield* failOn(whyForeign(tx, e, plan));
  return rehearsalOnly(plan, stored);
}

/**
 * Whether the plan's release command can be skipped for this data. A deployment with new settings runs the command
 * again, unless its commit was rolled back to. Other numbers of processes leave a plan the live one.
 */
export function hasMigrated(version: DataVersion, plan: Plan, isLive: boolean, stored: FoundState | null): boolean {
  if (isLive) return !needsDeployment(version, plan);
  const hasSameStores = stored !== null && plan.state !== null && layoutOf(stored.state) === layoutOf(plan.state);
  return hasSameStores && isBehindData(version, codeVersionOfPlan(plan));
}

/**
 * A migration without steps, for a release that has served on a compared state before. Its release command does
 * not run again, but its rehearsal still decides how it takes over.
 */
export function rehearsalOnly({ state }: Plan, stored: FoundState | null): { readonly migration?: Migration } {
  if (state === null || !traitsOf(state).comparesEveryRelease) return {};
  const { schema } = stored ?? state;
  const unmeasured = { step: 'planned', expectedGapMs: null, tookMs: null, backup: null } as const;
  return { migration: { kind: 'migrate', from: schema, to: schema, migrations: [], reversible: true, ...unmeasured } };
}

interface FoundState {
  readonly schema: string;
  readonly state: StateContract;
}

/**
 * The migration that a deployment runs on the state that it finds. A preview calls this too, so the two cannot differ.
 */
export function migrationFor(
  target: TargetRecord,
  plan: Plan,
  written: FoundState | null,
  isCurrent: boolean,
): Outcome<Migration | null> {
  const current = written ?? emptyState(plan);
  // The state of a target that is down may have been restored or emptied since its build served.
  const { cut, migrated } = target;
  const isNew = !isCurrent || cut !== undefined;
  // Ignore the half-migrated mark if `cut` records that the step which left the mark may run again. That does not apply
  // to a mark that was already there before that migration.
  const mayRepeat = cut?.whole === false && cut.once !== true;
  const effectiveSchema = (rowSchema: string): string =>
    mayRepeat && rowSchema !== cut.from ? unmarked(rowSchema) : rowSchema;
  const chosen =
    current === null ? ok(null) : chooseMigration(plan, effectiveSchema(current.schema), isNew, migrated?.left);
  if (!chosen.ok) {
    // If no migration fits the state, an unfinished earlier migration gives the better explanation.
    const unfit = chosen.refusal.code === 'migration-missing' ? whyUnfit(target, plan, null) : null;
    return refused(unfit ?? chosen.refusal);
  }

  const unfit = whyUnfit(target, plan, chosen.value);
  if (unfit !== null) return refused(unfit);
  if (chosen.value === null || current === null || plan.state === null) return ok(null);
  // A migration normally needs an unchanged layout of stores, because one backup must fit both builds.
  const migration = { ...chosen.value, from: current.schema };
  if (layoutOf(current.state) === layoutOf(withoutAdded(plan.state, current.state))) return ok(migration);

  // A plan that compares every release cannot leave out its every-release step, so it may change its stores too. Its
  // backup has every store that the step can change.
  const hasDatabase = traitsOf(plan.state).comparesEveryRelease;
  if (hasDatabase && current.state.lease === plan.state.lease && keepsSchema(plan, migration)) return ok(migration);
  const reason = `The build changes the stores of ${plan.target}, or where its lease lies, and also needs a migration.`;
  const everyReleaseStep =
    plan.transition?.releaseCommand === true ? '[release_command]' : 'what runs at every release';
  const how = hasDatabase ? '' : ` For the one of the stores, leave out ${everyReleaseStep}.`;
  const remedy = `Deploy the two changes apart.${how}`;
  return refused(refusal('migration-unsupported', reason, { remedy }));
}

/** Returns `null` for a state that was never written. */
export function stateIn(state: StateContract, rows: Readonly<Record<string, LeaseRow>>): FoundState | null {
  const [row] = Object.values(rows);
  return row === undefined || row.epoch === 0 ? null : { schema: row.stateSchema, state };
}

/**
 * Stands in for a state that was never written, or returns `null` if that state needs no migration. It needs one if an
 * every-release program creates its tables, or if every release is compared and so rehearsed.
 */
function emptyState({ state, transition }: Plan): FoundState | null {
  const run = transition?.migrations[transition.everyRelease ?? -1]?.run ?? null;
  return state === null || (run === null && !traitsOf(state).comparesEveryRelease)
    ? null
    : { schema: state.schema, state };
}

/**
 * Leaves out the stores that the new build adds, because the backup can include them anyway. An added SQLite store that
 * needs a lease row stays in, because it does not have that row yet.
 */
function withoutAdded(state: StateContract, before: StateContract): StateContract {
  const counts = ({ kind, path }: StateContract['stores'][number]): boolean =>
    before.stores.some((store) => store.path === path) || (kind === 'sqlite' && state.lease === 'rows');
  return { ...state, stores: state.stores.filter(counts) };
}

const layoutOf = (state: StateContract): string => {
  const paths = state.stores.map(({ kind, path }) => `${kind} ${path}`).toSorted();
  return JSON.stringify([state.root, state.lease, serverStoreOf(state)?.kind, paths]);
};

/**
 * The schema in the lease rows, read where the last serving build keeps them. `null` for a state that was never
 * written.
 */
function* currentState(tx: TransactionRecord, e: DeployEvidence, plan: Plan): FallibleSteps<FoundState | null> {
  // A lease file does not move with the data, so after a move the schema comes from the region's claim.
  const arrived = arrivedSchemas(e.target, e.home);
  const isInFile = plan.state?.lease === 'file' && !(traitsOf(plan.state).isFencedByLogin && e.rows.kind !== 'absent');
  if (arrived !== undefined && isInFile) return { schema: arrived.current, state: plan.state };

  const untilMs = plannedUntilMs(tx, e);
  const what = 'the schema in the lease rows';
  const lastPlan = lastServed(e.target)?.plan ?? e.target.cut?.plan ?? null;
  const effect = lastPlan === null ? null : ({ kind: 'read-state', plan: lastPlan } as const);
  const before = effect === null ? null : yield* attempt(e, effect, { what, untilMs });
  if (before !== null && !traitsOf(before.state).hasServer) yield* passFirstDatabase(tx, e, plan);

  const { state, rows } =
    before !== null && before.state?.root === plan.state?.root ? before : { ...plan, rows: e.rows };
  if (state === null || rows.kind === 'absent') return null;
  if (rows.kind === 'unknown') {
    const unread = { what: `${what}: ${rows.because}`, untilMs };
    if (effect !== null && rows !== e.rows) yield repeat(e, effect, unread);
    return yield wait(unread.what, 'idunn doctor', { untilMs, wakeAtMs: nextLookMs(e) });
  }
  return stateIn(state, rows.value);
}

/** `sealed`: the migration runs on a copy while the incumbent serves (I7). Its duration is the expected gap. */
export function* rehearseMigration(
  tx: TransactionRecord,
  e: DeployEvidence,
  subject: Deployable,
  migration: Migration,
): FallibleSteps {
  if (migration.step !== 'planned') return;
  const { from, migrations } = migration;
  const plan = planOf(e, subject.plan);
  const sealMs = deadlineMs(tx, 'sealed', plan);
  const { asks, moreMs } = replayInRehearsal(tx, e, subject);
  const rehearsalMs =
    (asks.replay ? 2 : 1) * limitMs(plan, migration, 'run') + limitMs(plan, migration, 'start') + moreMs;
  const untilMs = sealMs === null ? null : sealMs + rehearsalMs;
  const change = asksForSnapshot(plan) ? SNAPSHOT_CHANGE : named(migration);
  if (isPast(e, untilMs)) yield fail(outOfTime(`The rehearsal of ${change} did not end in time.`, plan, 'sealMs'));

  const what = `the rehearsal of ${change} on a copy of the state`;
  const effect = { kind: 'rehearse-migration', subject, from, migrations, explicit: e.target.explicitWaits } as const;
  const incumbent = incumbentOn(e, plan);
  const maySkip = isSkippable(e, plan, migration);
  const fullEffect = {
    ...effect,
    ...asks,
    ...(asksForSnapshot(plan) && flagsForSnapshot(tx, e)),
    ...(incumbent && { incumbent }),
    ...(maySkip && { isSkippable: maySkip }),
  };
  const outcome = yield* outcomeOf(e, fullEffect, { what, code: 'migration-rehearsal', untilMs, failFast: true });
  if (!outcome.ok) return yield fail(suggestRollback(outcome.refusal, e.target, subject, migration));

  const { expectedGapMs, tookMs, programMs = tookMs, database, undo, changedNothing } = outcome.value;
  const replacesCode = servedCode(e.target) !== undefined && bringsOtherCode(tx, e, subject);
  yield* failOn(whyAskFirst(tx, e, subject, outcome.value) ?? whyDrops(tx, plan, replacesCode, outcome.value.dropped));
  yield* failOn(whyAskUnsaved(tx, e, subject, outcome.value));
  const tried = { ...migration, step: 'rehearsed', expectedGapMs: database?.untried ? null : expectedGapMs } as const;
  const isIdle = changedNothing === true || database?.changesState === false;
  const rehearsed = maySkip && isIdle ? withoutCommand(tried, database) : tried;
  const course = { isOneWay: isOneWay(tx, e, subject, outcome.value) };
  const found = database === undefined ? rehearsed : withFindings(e, plan, rehearsed, database, course);

  const noRoom = found.withoutBackup ? null : judgeNoRoom(tx, e, plan, outcome.value);
  if (noRoom?.ok === false) return yield fail(noRoom.refusal);
  const unsaved = judgeUnsaved(tx, e, plan, outcome.value, found);
  if (!unsaved.ok) return yield fail(unsaved.refusal);
  const next: Migration = outcome.value.noRoomForBackup ? { ...found, withoutBackup: true } : found;
  const warnings = [
    ...(outcome.value.warnings ?? []),
    ...(outcome.value.emptied ?? []).map(describeEmptied),
    ...(noRoom?.value ?? []),
    ...unsaved.value,
    ...(yield* judgeUndo(tx, plan, next, undo)),
  ];
  const changes = { foreignMs: programMs, ...(warnings.length > 0 && { warnings }) };
  yield persist(tx.state, { migration: next, ...(database && { clock: 'restart' }), ...changes });
}

function flagsForSnapshot(
  tx: TransactionRecord,
  e: DeployEvidence,
): Pick<StateChange, 'newState' | 'isIncumbentBehind' | 'upgradeDatabase'> {
  const live = onDuty(e.target);
  return {
    ...(asksForNewState(tx) && { newState: true }),
    ...(tx.request.kind === 'up' && tx.request.upgradeDatabase && { upgradeDatabase: true }),
    ...(live !== null && isBehindData(currentVersion(e), codeVersionOf(live)) && { isIncumbentBehind: true }),
  };
}

export const forecast = (migration: Migration): string =>
  `${named(migration)}${MARKS.writeGap}${Math.ceil(migration.expectedGapMs ?? 0)} ms`;

/**
 * `activation-issued`: records the intent. The lease moves to no holder, under the epoch of the single-use grant. The
 * candidate starts only afterwards, because it may not open the old schema and must not hold a database that gets
 * replaced.
 */
export function* intendMigration(at: CandidateContext, migration: Migration): FallibleSteps<Decision> {
  const { tx, e } = at;
  const { draining, restart } = e.target;
  yield* awaitRestart(at);
  yield* blockedBy(at, isRestarting(tx, e, true) ? `${restart}, which is being cleared away` : null);
  yield* blockedBy(at, draining.length > 0 ? `${draining.length} earlier processes that are still leaving` : null);
  const intent = yield* prepareStop(at);

  // As during planning, a state that was never written has the build's schema.
  const schemaIn = (row: LeaseRow): string | undefined => (row.epoch === 0 ? at.plan.state?.schema : row.stateSchema);
  const schemas = e.rows.kind === 'seen' ? Object.values(e.rows.value).map(schemaIn) : [];
  const changedSchema = schemas.find((schema) => schema !== migration.from);
  if (changedSchema !== undefined) {
    const reason = `The state had the schema ${migration.from} at planning, and has ${changedSchema} now.`;
    yield fail(refusal('lease-row-unexpected', reason, { remedy: `Run idunn up ${tx.target} again.` }));
  }

  const { state } = intent;
  const epoch = intent.target?.highestEpoch;
  if (state.phase !== 'incumbent-fenced' || state.passage.origin === null || epoch === undefined) {
    throw new Error('a migration has a lease to move');
  }
  const move = { from: state.passage.origin, to: { epoch, activation: null } };
  const passage = { ...state.passage, move, migrates: true } as const;
  return { ...intent, state: { ...state, passage }, migration: { ...migration, epoch } };
}
