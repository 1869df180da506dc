// Decides when a service's restarts are a crash loop, and when that is over. The restarts continue either way (I9).
import { CRASH_LOOP, calmNeededMs, pausesBetween } from '../../model/crash-loop.ts';
import { CHARGED_LIMIT, type ContinuityRecord } from '../../records/continuity.ts';
import { sinceMs } from '../steps/deadline.ts';
import { LONG_RUN_MS, restartDelayMs } from './backoff.ts';
import type { ContinuityDecision, ContinuityEvidence, Rest } from './restart-steps.ts';

/** `CHARGED_LIMIT` counted restarts within this span are a loop, even if no start succeeded. */
const CHARGED_SPAN_MS = 3_600_000;

type LoopReport = Pick<Rest, 'concerns' | 'wakeAtMs'>;
const NO_LOOP: LoopReport = { concerns: [], wakeAtMs: null };

/**
 * Resets the back-off after a long run. The last restart of the streak stays counted, so that slow loops are noticed
 * too.
 */
export const afterLongRun = ({ streak, charged }: ContinuityRecord): Pick<ContinuityRecord, 'streak' | 'charged'> => ({
  streak: 0,
  charged: charged.filter((_, index) => index < charged.length - streak || index === charged.length - 1),
});

/** True if the last restart brought the service back before it ended again. False if the service failed to start. */
export function hasCrashedAgain({ target }: ContinuityEvidence, { charged, deferral }: ContinuityRecord): boolean {
  const [restart, start] = [charged.at(-1), target.admitted?.runningSince];
  if (restart === undefined || start === undefined || deferral !== null) return false;
  return start.bootId === restart.bootId ? start.monotonicMs > restart.monotonicMs : start.wallMs > restart.wallMs;
}

export const loopDetail = ({ target }: ContinuityEvidence): string =>
  `${target.target} has exited again and again, and Idunn keeps restarting it`;

/** Reports a loop until the service has run clearly longer than it did between its crashes. */
export function crashLoop(e: ContinuityEvidence): LoopReport {
  const { record, now, target } = e;
  const restartsMs = record.charged.filter(({ bootId }) => bootId === now.bootId).map((at) => at.monotonicMs);
  const lastMs = restartsMs.at(-1);
  if (lastMs === undefined || e.sleep !== undefined) return NO_LOOP;

  const pausesMs = pausesBetween(restartsMs);
  const isFrequent = restartsMs.filter((atMs) => lastMs - atMs < CHARGED_SPAN_MS).length >= CHARGED_LIMIT;
  const longRuns = pausesMs.length + 1 - Math.max(1, record.streak);
  // A loop is either many restarts in a short time, or repeated crashes with long runs between them.
  if (!isFrequent && longRuns < CRASH_LOOP.crashes - 1 && e.isLoopOpen !== true) return NO_LOOP;

  const concerns = [{ code: 'restarted-too-often', detail: loopDetail(e) }] as const;
  const sinceRestartMs = now.monotonicMs - lastMs;
  if (e.process.kind === 'absent' && (e.isLoopOpen === true || sinceRestartMs < CHARGED_SPAN_MS)) {
    return { concerns, wakeAtMs: null };
  }

  // The run is measured from `runningSince`, so that a slow start does not count. That applies only while the incident
  // is open, so that an operator's restart much later does not reopen it.
  const ranMs = e.isLoopOpen === true && target.admitted ? sinceMs(target.admitted.runningSince, now) : null;
  // The incident itself stays open for the shortest calm period after its cause ends, so that period is subtracted
  // here. After a few quick crashes, the status is therefore healthy at once.
  const calmMs = calmNeededMs(runsIn(pausesMs, e)) - (isFrequent ? 0 : calmNeededMs([]));
  const remainingMs = calmMs - Math.min(sinceRestartMs, ranMs ?? sinceRestartMs);
  return remainingMs > 0 ? { concerns, wakeAtMs: now.monotonicMs + remainingMs } : NO_LOOP;
}

/** How long the service ran between its restarts, at most: each pause without its back-off. */
const runsIn = (pausesMs: readonly number[], { record, plan }: ContinuityEvidence): readonly number[] =>
  pausesMs.map((pauseMs, index) => {
    const streak = record.streak - (pausesMs.length - index);
    return streak > 0 ? Math.min(LONG_RUN_MS, pauseMs - restartDelayMs(plan.continuity, streak)) : pauseMs;
  });

/** Keeps the incident about a loop open during any other wait. */
export const withCrashLoop = (e: ContinuityEvidence, decision: ContinuityDecision): ContinuityDecision =>
  decision.kind === 'rest' ? { ...decision, concerns: [...crashLoop(e).concerns, ...decision.concerns] } : decision;
