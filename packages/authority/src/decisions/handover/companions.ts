import { type Companion, joinedNames } from '@idunn/config';
import { refusal } from '@idunn/kernel';
import type { CompanionRun } from '../../ports/companion-port.ts';
import { handoverEndsFirst } from '../checks/strategy.ts';
import { interruptedJobs } from '../jobs/interrupted.ts';
import { wait } from '../steps/decision.ts';
import { companionKey } from '../steps/effect-keys.ts';
import { isGone, planOf } from '../steps/evidence.ts';
import { ask, attempt, bestEffort, type FallibleSteps, fail, repeat, retryAfter, together } from '../steps/steps.ts';
import { keepsUnchanged, mayHaveJoined } from './kept.ts';
import { currentLaunch, type HandoverContext } from './progress.ts';

/** Polling interval for a companion while it settles. */
const LOOK_MS = 250;

/**
 * Stops the predecessors' companions and jobs while their main process still serves, so that a slow exit delays no
 * request. This is not a fence: for a target with state, Idunn still confirms their exit before the lease row moves
 * (I1).
 */
export function* stopCompanions(h: HandoverContext): FallibleSteps {
  const { e, handover, plan } = h;
  // No separate stop is needed here, because a failed candidate is stopped with all its processes at once.
  if (h.kind === 'return' && handoverEndsFirst(e, handover)) return;
  const graceMs = h.kind === 'deployment' ? plan.deadlines.stopMs : plan.deadlines.relinquishMs;
  for (const { document, plan: digest } of handover.predecessors) {
    const { activation } = document;
    const old = planOf(e, digest);
    // After a crash or a failed start, a job ends only with its container.
    const jobs = h.kind === 'deployment' ? interruptedJobs(h.tx, e) : [];
    const names = keepsUnchanged(old) ? jobs : joinedNames(old.launch);
    if (!mayHaveJoined(old) || isGone(e, activation) || activation === handover.successor.launch.id) continue;
    const effect = { kind: 'stop-companions', activation, names, graceMs } as const;
    yield* bestEffort(e, effect, `the further processes of ${activation} to end`);
  }
}

/**
 * A deployment is admitted only after every companion has run for its settling time. Companions start after the grant
 * (I1) and after the route has moved, so they do not lengthen the gap. A restart or a return does not wait for them.
 * Continuity starts them, and a companion that keeps failing does not keep the service down (I9).
 */
export function* startCompanions(h: HandoverContext): FallibleSteps {
  // For a target without state, the old companions have not been stopped yet.
  yield* stopCompanions(h);
  if (h.kind !== 'deployment') return;
  yield* together((h.plan.launch.companions ?? []).map((companion) => settle(h, companion)));
}

function* settle(h: HandoverContext, { name, settleMs }: Companion): FallibleSteps {
  const { e, untilMs } = h;
  const { subject } = h.handover.successor;
  const { document } = currentLaunch(h);
  const back = h.handover.direction === 'back';
  const effect = { kind: 'start-companion', subject, document, name, run: 1, back } as const;
  const what = `process ${name} to run for ${settleMs} ms`;
  const remedy = `idunn logs ${h.tx.target} --process ${name} shows what it does`;
  const run = yield* attempt(e, effect, { what, remedy, untilMs });
  if (run.state === 'ended') {
    const reason = `Process ${name} ${run.how} before the new version went live.`;
    return yield fail(refusal('process-exited', reason, { detail: { process: name } }));
  }
  if (run.state === 'starting') yield repeat(e, effect, { what, remedy, untilMs });
  if (run.runningMs >= settleMs) return;
  const { atMs } = yield* ask(e, effect);
  const wakeAtMs = atMs + Math.min(LOOK_MS, settleMs - run.runningMs);
  yield retryAfter(e, effect, wait(what, remedy, { untilMs, wakeAtMs }));
}

/** The companion that caused a missed deadline. `null` if the cause was something else. */
export function unsettled({ e, plan, handover }: HandoverContext): string | null {
  const late = plan.launch.companions?.find(({ name, settleMs }) => {
    const outcome = e.answers[companionKey(handover.successor.launch.id, name, 1)]?.outcome;
    if (outcome?.ok !== true) return outcome !== undefined;
    const run = outcome.value as CompanionRun;
    return run.state !== 'running' || run.runningMs < settleMs;
  });
  return late?.name ?? null;
}
