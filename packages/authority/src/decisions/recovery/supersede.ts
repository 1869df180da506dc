import { type Refusal, refusal } from '@idunn/kernel';
import type { OutcomeName } from '../../model/phase.ts';
import { launchOf } from '../../records/replica.ts';
import { type HandoverContext, holderIn, mayBeTorn } from '../handover/progress.ts';
import { conclude, type Decision, resultAbout } from '../steps/decision.ts';
import { type DeployEvidence, planOf } from '../steps/evidence.ts';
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

/** A stuck deployment yields to the next command, unless the lease may be partly moved. */
export function* giveWayIfStuck(h: HandoverContext): Steps {
  const { e, state } = h;
  if (!isSuperseded(e, state.stuck) || mayBeTorn(h)) return;
  if (state.phase === 'returning') {
    yield* endProcess(e, state.candidate.launch, planOf(e, state.candidate.subject.plan));
  }
  yield decideBy(supersede(h, state.stuck, 'operator-required'));
}
