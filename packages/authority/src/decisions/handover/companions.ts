import { refusal } from '@idunn/kernel';
import type { Companion } from '@idunn/release';
import type { CompanionRun } from '../../ports/companion-port.ts';
import { wait } from '../steps/decision.ts';
import { companionKey } from '../steps/effects.ts';
import { ask, attempt, type Fallible, fail, repeat, retryAfter, together } from '../steps/steps.ts';
import { currentLaunch, type HandoverContext } from './progress.ts';

/** How often a companion is looked at while it settles. */
const LOOK_MS = 250;

/**
 * A deployment is admitted only once every companion has run for its settling time. They start after the grant (I1),
 * and after the route has moved, so that they do not lengthen the gap. A restart or a return waits for none of them:
 * continuity starts them, and one that keeps failing does not keep the service down (I9).
 */
export function* startCompanions(h: HandoverContext): Fallible {
  if (h.kind !== 'deployment') return;
  yield* together((h.plan.launch.companions ?? []).map((companion) => settle(h, companion)));
}

function* settle(h: HandoverContext, { name, settleMs }: Companion): Fallible {
  const { e, untilMs } = h;
  const { subject } = h.handover.successor;
  const { document } = currentLaunch(h);
  const back = h.handover.direction === 'back';
  const effect = { kind: 'start-companion', subject, document, name, run: 1, back } as const;
  const what = `process ${name} to run for ${settleMs} ms`;
  const remedy = `idunn logs ${h.tx.target} --process ${name} shows what it does`;
  const run = yield* attempt(e, effect, { what, remedy, untilMs });
  if (run.state === 'ended') {
    const reason = `Process ${name} ${run.how} before the build was admitted.`;
    return yield fail(refusal('process-exited', reason, { detail: { process: name } }));
  }
  if (run.state === 'starting') yield repeat(e, effect, { what, remedy, untilMs });
  if (run.runningMs >= settleMs) return;
  const { atMs } = yield* ask(e, effect);
  const wakeAtMs = atMs + Math.min(LOOK_MS, settleMs - run.runningMs);
  yield retryAfter(e, effect, wait(what, remedy, { untilMs, wakeAtMs }));
}

/** The companion that a missed deadline waited for; `null` if it was something else. */
export function unsettled({ e, plan, handover }: HandoverContext): string | null {
  const late = plan.launch.companions?.find(({ name, settleMs }) => {
    const outcome = e.answers[companionKey(handover.successor.launch.id, name, 1)]?.outcome;
    if (outcome?.ok !== true) return outcome !== undefined;
    const run = outcome.value as CompanionRun;
    return run.state !== 'running' || run.runningMs < settleMs;
  });
  return late?.name ?? null;
}
