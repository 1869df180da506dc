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

type Standing = Pick<Rest, 'concerns' | 'wakeAtMs'>;
const WELL: Standing = { concerns: [], wakeAtMs: null };

const unhealthy = (detail: string, wakeAtMs: number): Standing => ({
  concerns: [{ code: 'process-down', detail }],
  wakeAtMs,
});

/**
 * Keeps the companions of a running replica running indefinitely (I9). Returns the problems and the time of the next
 * check, so that one companion's back-off delays neither the others nor the rest of continuity.
 */
export function* keepCompanions(e: ContinuityEvidence, replica: Replica): RestartSteps<Standing> {
  const { companions: planned = [] } = e.plan.launch;
  const { companions: runs = NOT_READ } = e;
  if (planned.length === 0) return WELL;
  if (runs === NOT_READ) yield { kind: 'look', at: 'companions' };
  if (runs.kind === 'unknown') return unhealthy(`its further processes cannot be seen: ${runs.because}`, nextLookMs(e));
  const all: Standing[] = [];
  for (const companion of planned) {
    const run = runs.kind === 'seen' ? runs.value.find(({ name }) => name === companion.name) : undefined;
    all.push(yield* keep(e, replica, companion, run));
  }
  const details = all.flatMap(({ concerns }) => concerns.map(({ detail }) => detail));
  return {
    concerns: details.length === 0 ? [] : [{ code: 'process-down', detail: details.join('; ') }],
    wakeAtMs: earliest(all.map(({ wakeAtMs }) => wakeAtMs)),
  };
}

function* keep(
  e: ContinuityEvidence,
  replica: Replica,
  { name, onExit }: Companion,
  run: CompanionRun | undefined,
): RestartSteps<Standing> {
  // The first start belongs to the activation's own start, so no hold suspends it.
  if (run === undefined) return yield* start(e, replica, name, 1);
  const ends = endsOf(e, replica);
  const last = ends.find((end) => end.name === name);
  if (run.state !== 'ended') {
    const starting = run.state === 'starting' ? yield* start(e, replica, name, run.run) : WELL;
    const unsteady = flapping(e, last, run.runningMs);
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
  if (last === undefined || last.run < run.run) {
    const lasted = last === undefined || e.now.monotonicMs - dueMs(e, last) >= COMPANION_LONG_RUN_MS;
    const end = { name, run: run.run, how: run.how, streak: lasted ? 1 : last.streak + 1, at: e.now };
    const others = ends.filter((other) => other.name !== name);
    const companions = { activation: replica.document.activation, ends: [...others, end] };
    return yield saveRecord({ ...e.record, companions });
  }
  if (e.now.monotonicMs < dueMs(e, last)) {
    const pause = `${restartDelayMs(e.plan.continuity, last.streak - 1) / 1_000} s`;
    return unhealthy(`${inARow(last)}; it starts again after ${pause}`, dueMs(e, last));
  }
  yield* lookAt(e, 'hold');
  if (e.hold.kind !== 'absent') {
    const hold = e.hold.kind === 'seen' ? stopNote('hold', e.hold.value) : 'a hold that cannot be read';
    return unhealthy(`process ${name} ${last.how}; its restart waits on ${hold}`, nextLookMs(e));
  }
  return yield* start(e, replica, name, run.run + 1);
}

/** Requests the run, and retries after a pause until the readings show it running. */
function* start(e: ContinuityEvidence, replica: Replica, name: string, run: number): RestartSteps<Standing> {
  const { document } = replica;
  const effect = { kind: 'start-companion', subject: deployableOf(replica), document, name, run, back: true } as const;
  const answered = answerTo(e, effect);
  if (answered === undefined || e.now.monotonicMs >= retryAtMs(answered)) return yield act(effect);
  const wakeAtMs = retryAtMs(answered);
  if (answered.outcome.ok) return { concerns: [], wakeAtMs };
  return unhealthy(`process ${name} cannot be started: ${answered.outcome.refusal.reason}`, wakeAtMs);
}

/** Keeps the incident about repeated exits open between exits, until a run lasts long enough. */
function flapping(e: ContinuityEvidence, last: CompanionEnd | undefined, runningMs: number): Standing {
  if (last === undefined || last.streak < 2 || runningMs >= COMPANION_LONG_RUN_MS) return WELL;
  return unhealthy(`${inARow(last)}; it runs again`, e.now.monotonicMs + COMPANION_LONG_RUN_MS - runningMs);
}

/**
 * An activation on another machine survives a reboot of the daemon's machine. Times from an earlier boot cannot be
 * compared.
 */
const endsOf = ({ record, now }: ContinuityEvidence, { document }: Replica): readonly CompanionEnd[] =>
  record.companions?.activation === document.activation
    ? record.companions.ends.filter(({ at }) => at.bootId === now.bootId)
    : [];

const dueMs = ({ plan }: ContinuityEvidence, { at, streak }: CompanionEnd): number =>
  at.monotonicMs + restartDelayMs(plan.continuity, streak - 1);

const inARow = ({ name, how, streak }: CompanionEnd): string =>
  `process ${name} has ended ${streak} times in a row, and last ${how}`;
