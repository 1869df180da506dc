import type { Companion } from '@idunn/config';
import type { CompanionRun } from '../../ports/companion-port.ts';
import type { CompanionEnd } from '../../records/continuity.ts';
import { deployableOf, type Replica } from '../../records/replica.ts';
import { stopNote } from '../operator/freeze.ts';
import { nextLookMs } from '../steps/deadline.ts';
import { act, earliest } from '../steps/decision.ts';
import { answerTo, NOT_READ } from '../steps/evidence.ts';
import { retryAtMs } from '../steps/steps.ts';
import { restartDelayMs } from './backoff.ts';
import { restartReplica } from './restart-replica.ts';
import { type ContinuityEvidence, lookAt, type Rest, type RestartSteps, saveRecord } from './restart-steps.ts';

/** A companion that ran this long is restarted at once. Many workers exit on purpose every few minutes. */
export const COMPANION_LONG_RUN_MS = 60_000;

type CompanionStatus = Pick<Rest, 'concerns' | 'wakeAtMs'>;
const HEALTHY: CompanionStatus = { concerns: [], wakeAtMs: null };

const unhealthy = (detail: string, wakeAtMs: number): CompanionStatus => ({
  concerns: [{ code: 'process-down', detail }],
  wakeAtMs,
});

/**
 * Keeps the companions of a running replica running indefinitely (I9). Returns the problems and the time of the next
 * check, so that one companion's back-off delays neither the others nor the rest of continuity.
 */
export function* keepCompanions(e: ContinuityEvidence, replica: Replica): RestartSteps<CompanionStatus> {
  const { companions: planned = [] } = e.plan.launch;
  const { companions: runs = NOT_READ } = e;
  if (planned.length === 0) return HEALTHY;
  if (runs === NOT_READ) yield { kind: 'look', at: 'companions' };
  if (runs.kind === 'unknown') return unhealthy(`its further processes cannot be seen: ${runs.because}`, nextLookMs(e));
  const statuses: CompanionStatus[] = [];
  for (const companion of planned) {
    const run = runs.kind === 'seen' ? runs.value.find(({ name }) => name === companion.name) : undefined;
    statuses.push(yield* keepCompanion(e, replica, companion, run));
  }
  const details = statuses.flatMap(({ concerns }) => concerns.map(({ detail }) => detail));
  return {
    concerns: details.length === 0 ? [] : [{ code: 'process-down', detail: details.join('; ') }],
    wakeAtMs: earliest(statuses.map(({ wakeAtMs }) => wakeAtMs)),
  };
}

function* keepCompanion(
  e: ContinuityEvidence,
  replica: Replica,
  { name, onExit }: Companion,
  run: CompanionRun | undefined,
): RestartSteps<CompanionStatus> {
  // The first start belongs to the activation's own start, so no hold suspends it.
  if (run === undefined) return yield* start(e, replica, name, 1);
  const ends = endsInThisBoot(e, replica);
  const lastEnd = ends.find((end) => end.name === name);
  if (run.state !== 'ended') {
    const starting = run.state === 'starting' ? yield* start(e, replica, name, run.run) : HEALTHY;
    const unsteady = flapping(e, lastEnd, run.runningMs);
    return {
      concerns: [...starting.concerns, ...unsteady.concerns],
      wakeAtMs: earliest([starting.wakeAtMs, unsteady.wakeAtMs]),
    };
  }

  // A handover stopped the companion and was then abandoned.
  if (run.asked === true) return yield* start(e, replica, name, run.run + 1);
  if (onExit === 'restart-target') {
    // The cause is not `failed`: the main process still serves, so the handover replaces it while the router holds
    // requests.
    return yield restartReplica(e, replica, 'process-ended', `lost its process ${name}, which ${run.how}`);
  }

  if (lastEnd === undefined || lastEnd.run < run.run) {
    const lasted = lastEnd === undefined || e.now.monotonicMs - dueMs(e, lastEnd) >= COMPANION_LONG_RUN_MS;
    const end = { name, run: run.run, how: run.how, streak: lasted ? 1 : lastEnd.streak + 1, at: e.now };
    const others = ends.filter((other) => other.name !== name);
    const companions = { activation: replica.document.activation, ends: [...others, end] };
    return yield saveRecord({ ...e.record, companions });
  }
  if (e.now.monotonicMs < dueMs(e, lastEnd)) {
    const pause = `${restartDelayMs(e.plan.continuity, lastEnd.streak - 1) / 1_000} s`;
    return unhealthy(`${describeStreak(lastEnd)}; it starts again after ${pause}`, dueMs(e, lastEnd));
  }

  yield* lookAt(e, 'hold');
  if (e.hold.kind !== 'absent') {
    const hold = e.hold.kind === 'seen' ? stopNote('hold', e.hold.value) : 'a hold that cannot be read';
    return unhealthy(`process ${name} ${lastEnd.how}; its restart waits on ${hold}`, nextLookMs(e));
  }
  return yield* start(e, replica, name, run.run + 1);
}

/** Requests the run, and retries after a pause until the readings show it running. */
function* start(e: ContinuityEvidence, replica: Replica, name: string, run: number): RestartSteps<CompanionStatus> {
  const { document } = replica;
  const effect = { kind: 'start-companion', subject: deployableOf(replica), document, name, run, back: true } as const;
  const answered = answerTo(e, effect);
  if (answered === undefined || e.now.monotonicMs >= retryAtMs(answered)) return yield act(effect);
  const wakeAtMs = retryAtMs(answered);
  if (answered.outcome.ok) return { concerns: [], wakeAtMs };
  return unhealthy(`process ${name} cannot be started: ${answered.outcome.refusal.reason}`, wakeAtMs);
}

/** Keeps the incident about repeated exits open between exits, until a run lasts long enough. */
function flapping(e: ContinuityEvidence, last: CompanionEnd | undefined, runningMs: number): CompanionStatus {
  if (last === undefined || last.streak < 2 || runningMs >= COMPANION_LONG_RUN_MS) return HEALTHY;
  return unhealthy(`${describeStreak(last)}; it runs again`, e.now.monotonicMs + COMPANION_LONG_RUN_MS - runningMs);
}

/**
 * The recorded exits of the replica's companions. An activation on another machine survives a reboot of the daemon's
 * machine, so exits from an earlier boot are left out: their times cannot be compared.
 */
const endsInThisBoot = ({ record, now }: ContinuityEvidence, { document }: Replica): readonly CompanionEnd[] =>
  record.companions?.activation === document.activation
    ? record.companions.ends.filter(({ at }) => at.bootId === now.bootId)
    : [];

const dueMs = ({ plan }: ContinuityEvidence, { at, streak }: CompanionEnd): number =>
  at.monotonicMs + restartDelayMs(plan.continuity, streak - 1);

const describeStreak = ({ name, how, streak }: CompanionEnd): string =>
  `process ${name} has ended ${streak} times in a row, and last ${how}`;
