import { type Refusal, refusal } from '@idunn/kernel';
import type { OutcomeName } from '../../model/phase.ts';
import type { Handover } from '../../records/handover.ts';
import { launchOf } from '../../records/replica.ts';
import { swapOf } from '../handover/fence.ts';
import { type HandoverContext, holderIn, mayBeTorn } from '../handover/progress.ts';
import { startReportOf } from '../handover/start-report.ts';
import { conclude, type Decision, resultAbout } from '../steps/decision.ts';
import { answerTo, type DeployEvidence, planOf } from '../steps/evidence.ts';
import { decideBy, type Steps } from '../steps/steps.ts';
import { endProcess, spend } from './clearing.ts';

/**
 * Ends a handover so that a later command can take the target. The launch that the lease row names is recorded as
 * stranded, whether or not it runs. It is the next incumbent, and continuity restarts it if nothing replaces it (I9).
 */
export function* supersede(h: HandoverContext, why: Refusal, outcome: OutcomeName): Steps<Decision> {
  const { e, plan } = h;
  const { subject, launch } = h.handover.successor;
  if (h.progress.at !== 'granted' || launch.step !== 'current') yield* spend(e, launch, plan);
  const earlierStranded = e.target.stranded;
  const stranded = holderIn(e, h.handover) ?? earlierStranded;
  // No record will name the previously stranded replica any more, so stop it.
  if (earlierStranded !== null && earlierStranded.document.activation !== stranded?.document.activation) {
    yield* spend(e, launchOf(earlierStranded), planOf(e, earlierStranded.plan));
  }
  const about = resultAbout(subject, refusal(why.code, why.reason, { remedy: why.remedy }));
  return conclude(h.state, outcome, about, { target: { stranded, takenBy: null } });
}

/** True if the transaction is stuck and another command is queued behind it. */
export const isSuperseded = (e: DeployEvidence, stuck: Refusal | null): stuck is Refusal =>
  stuck !== null && e.target.queue.length > 1;

/**
 * True if a handover gives up on its unreadable lease row, because a stop has waited too long. A stop grants the lease
 * to nobody, and whatever starts later reads the row first (I1). No later command can finish a move that has reached
 * only some stores. So if that may be the case, the stop must be one that replaces or deletes them.
 */
export function isLeftUnread(h: HandoverContext): boolean {
  const { e, state, progress, handover, plan } = h;
  if (progress.at !== 'unreadable' || e.overdueStop === undefined) return false;
  const swapped = handover.move && answerTo(e, swapOf(handover.successor.subject, plan, handover.move))?.outcome;
  const hasMoved = state.phase === 'route-observed' || (swapped?.ok === true && swapped.value.kind === 'swapped');
  return hasMoved || !mayBeTorn(h) || e.overdueStop === 'drops-state';
}

/** After this many relaunches, a return no longer makes the next command wait for its deadline. */
const RELAUNCHES_BEFORE_YIELDING = 3;

/** Why a deployment or its return cannot be expected to end by itself; `null` if it can. */
function whyHopeless(h: HandoverContext): Refusal | null {
  const { kind, state, handover, progress } = h;
  if (kind === 'restart' || state.stuck !== null) return state.stuck;
  if (progress.at === 'unreadable' && isLeftUnread(h)) {
    return refusal('lease-row-unreadable', `The lease cannot be read: ${progress.detail}.`);
  }
  if (kind !== 'return') return null;
  const report = startReportOf(h);
  if (report?.isStalled) {
    const remedy = `Find the cause with idunn logs ${h.plan.target}, correct it, and deploy again.`;
    return refusal('phase-deadline', `The old version does not come back, because ${report.text}.`, { remedy });
  }
  return handover.relaunches >= RELAUNCHES_BEFORE_YIELDING ? neverLasting(handover) : null;
}

export const neverLasting = ({ relaunches, successor }: Handover): Refusal => ({
  ...refusal(
    'phase-deadline',
    `Commit ${successor.subject.revision.slice(0, 7)} was started ${relaunches + 1} times and never stayed up.`,
  ),
  remedy: 'idunn logs shows why; it is started again and again, and idunn up replaces it.',
});

/** A stuck deployment yields to the next command, unless the lease may be partly moved. */
export function* giveWayIfStuck(h: HandoverContext): Steps {
  const { e, state } = h;
  const why = whyHopeless(h);
  if (!isSuperseded(e, why) || (mayBeTorn(h) && !isLeftUnread(h))) return;
  if (state.phase === 'returning') {
    yield* endProcess(e, state.candidate.launch, planOf(e, state.candidate.subject.plan));
  }
  yield decideBy(supersede(h, why, 'operator-required'));
}
