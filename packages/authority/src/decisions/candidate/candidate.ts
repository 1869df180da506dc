import { refusal } from '@idunn/kernel';
import { loginState } from '../../model/replica-plan.ts';
import { fencedMigration } from '../../records/migration.ts';
import type { Deployable } from '../../records/replica.ts';
import { type StateOf, type TransactionRecord } from '../../records/transaction.ts';
import { passPromotionGate, passStartGate } from '../checks/graph.ts';
import { heldBySomebody, incumbentsOf, unrecordedRefusal } from '../checks/lease-check.ts';
import { observerAway } from '../checks/receipt.ts';
import { mayOverlap, standsAlone } from '../checks/strategy.ts';
import { chooseOverlap } from '../database/overlap.ts';
import { oneOffsOf } from '../handover/kept.ts';
import { migrateWithOverlap } from '../migration/overlap.ts';
import { intendMigration } from '../migration/preparing.ts';
import { late } from '../recovery/failing.ts';
import { announceEarly } from '../region/announce.ts';
import { adoptIfMoved, adoptState } from '../region/arrive.ts';
import { inheritedMigrations } from '../region/home.ts';
import { setSizeOf } from '../replicas/count.ts';
import { hasUnrehearsedBuild, pauseReplicas, stopsSharedProcesses } from '../replicas/pausing.ts';
import { passStages } from '../rollout/stages.ts';
import { acceptState } from '../state/steps.ts';
import { deadlineMs, isPast, overdue, overdueIn } from '../steps/deadline.ts';
import { type Decision, enter, type Persist } from '../steps/decision.ts';
import { effectKey, publicationKey } from '../steps/effect-keys.ts';
import { type DeployEvidence, NOT_READ, planOf } from '../steps/evidence.ts';
import { attempt, type FallibleSteps, fail, together } from '../steps/steps.ts';
import { candidateContext, managerAway } from './intent.ts';
import { advanceLaunch, issuedBy, neverWarmed } from './launch.ts';
import { prepareStop, stopsFirst, TRIAL } from './stopping.ts';

/** `expected-published`: the observer acknowledges the candidate's Expected beside the incumbent's (I4). */
export function* publishExpected(
  tx: TransactionRecord,
  e: DeployEvidence,
  { subject }: StateOf<'expected-published'>,
): FallibleSteps<Decision> {
  const plan = planOf(e, subject.plan);
  const untilMs = deadlineMs(tx, 'expected-published', plan);
  const effect = { kind: 'publish-expected', subject } as const;
  if (isPast(e, untilMs)) {
    const why = late(e, [effectKey(effect)], 'The observer did not acknowledge the new version in time.');
    yield fail(overdue(why, plan, 'startMs'));
  }
  const published = attempt(e, effect, {
    what: 'the observer’s acknowledgement',
    code: 'observer-confirmation',
    untilMs,
  });

  const { request } = tx;
  const adopted =
    request.kind === 'arrive' ? adoptState(tx, e, request, untilMs) : adoptIfMoved(e, subject, tx.migration?.from);
  const [, highestEpoch] = yield* together([published, adopted]);
  if (highestEpoch === e.target.highestEpoch) return issue(tx, e, subject);
  const acceptedState = yield* acceptState(e, plan, untilMs);
  return { ...issue(tx, e, subject), target: { highestEpoch, ...acceptedState, ...inheritedMigrations(e.home) } };
}

/** Issues an activation. Its id is durable before anything is minted under it (I6). */
export function issue(tx: TransactionRecord, e: DeployEvidence, subject: Deployable): Persist {
  const id = e.fresh.activation;
  const extra = [{ kind: 'activation', id, value: issuedBy(tx, e.now, subject, id) }] as const;
  return enter({ phase: 'activation-issued', subject, launch: { step: 'issued', id } }, { extra });
}

type Launching = StateOf<'activation-issued' | 'candidate-started' | 'activation-observed'>;

const PHASE_OF_STEP = {
  issued: 'activation-issued',
  minted: 'candidate-started',
  observed: 'activation-observed',
  current: 'activation-observed',
} as const;

/** `activation-issued` to `activation-observed`: the candidate starts privately, without route or lease (I7). */
export function* launchCandidate(tx: TransactionRecord, e: DeployEvidence, state: Launching): FallibleSteps<Decision> {
  const at = candidateContext(tx, e, state);
  const { subject, plan, untilMs } = at;
  const migration = fencedMigration(tx);
  if (state.phase === 'activation-issued') {
    if (hasUnrehearsedBuild(at)) yield* pauseReplicas(at);
    // With overlap, the new build writes long before its handover, so it is announced before it starts.
    if (mayOverlap(e, plan, incumbentsOf(e))) yield* announceEarly(at);
    yield* migrateWithOverlap(at);
    yield* passStartGate(at);
    if (!isPast(e, untilMs)) yield* chooseOverlap(at);
    // A deployment that migrates behind the fence or stops the incumbent first begins its handover in this phase, so it
    // passes the handover's gates now.
    if (migration !== undefined || stopsFirst(tx, e, plan)) {
      yield* passStages({ ...at, phase: state.phase });
      yield* passPromotionGate(at);
      yield* pauseReplicas(at);
    } else if (stopsSharedProcesses(at)) yield* pauseReplicas(at);
  }

  if (isPast(e, untilMs)) yield fail(overdueIn(explainTimeout(tx, e, state), plan, state.phase));
  if (migration !== undefined) return yield* intendMigration(at, migration);
  if (state.phase === 'activation-issued' && stopsFirst(tx, e, plan)) return yield* prepareStop(at);

  const alone = tx.request.kind === 'continuity';
  const size = setSizeOf(tx, e, plan);
  const oneOffs = oneOffsOf({ ...at, kind: alone ? 'restart' : 'deployment' });
  const next = yield* advanceLaunch({ e, subject, untilMs, muteAtMs: null, alone, size, ...oneOffs }, state.launch);
  if (next.kind === 'spent') return issue(tx, e, subject);
  const { launch } = next;

  if (next.kind === 'warm') return enter({ phase: 'warming', subject, launch }, { foreignMs: programStartMs(tx, e) });
  const phase = PHASE_OF_STEP[launch.step];
  const ranScript = state.phase === 'candidate-started' && plan.launch.becomes !== undefined;
  const script = ranScript ? { foreignMs: programStartMs(tx, e) } : {};
  return enter({ phase, subject, launch }, phase === state.phase ? { entered: [] } : script);
}

function explainTimeout(tx: TransactionRecord, e: DeployEvidence, state: Launching) {
  const { id } = state.launch;
  const plan = planOf(e, state.subject.plan);
  const unrecorded =
    standsAlone(plan) || (fencedMigration(tx) !== undefined && state.phase === 'activation-issued')
      ? unrecordedRefusal(e)
      : null;
  const managerUnreachable = state.phase === 'activation-issued' ? managerAway(candidateContext(tx, e, state)) : null;
  const blocker = heldBySomebody(tx, e, plan, id) ?? unrecorded ?? managerUnreachable ?? observerAway(e, id);
  if (blocker !== null) return blocker;
  if (loginState(plan) !== null && e.rows.kind === 'unknown' && e.rows !== NOT_READ) {
    return refusal('lease-row-unreadable', `The lease cannot be read: ${e.rows.because}`);
  }

  const steps = [
    `stage-route ${TRIAL}`,
    'prepare-lease',
    'announce',
    `mint ${id}`,
    `open-role ${id}`,
    `start ${id}`,
    publicationKey(id, {}),
    publicationKey(id, { gate: 'waiting' }),
  ];
  const isScript = state.phase === 'candidate-started' && plan.launch.becomes !== undefined;
  const timeoutReason = isScript
    ? 'The start script did not reach its exec within deadlines.start_ms and deadlines.warming_ms together.'
    : 'The new version did not start in time.';
  if (state.phase !== 'activation-observed') return late(e, steps, timeoutReason);
  return neverWarmed(e, state.subject, id);
}

/**
 * Startup time that is attributed to the program instead of Idunn: the start script, and the time from the observed
 * process to its `warming`.
 */
const programStartMs = (tx: TransactionRecord, e: DeployEvidence): number =>
  Math.max(0, e.now.monotonicMs - tx.since.monotonicMs);
