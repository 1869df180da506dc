import type { ReplicaState } from '../../ports/replica-port.ts';
import type { RolloutRecord } from '../../records/rollout.ts';
import { awaitObserver, type CandidateContext, lookAgain } from '../candidate/intent.ts';
import { passPromotionGate } from '../checks/graph.ts';
import { passPermit } from '../checks/permit.ts';
import { runsBeforeGrant } from '../checks/strategy.ts';
import { keepsUnchanged } from '../handover/kept.ts';
import { passFreeze } from '../operator/freeze.ts';
import type { Persist } from '../steps/decision.ts';
import { slotOf } from '../steps/evidence.ts';
import { type FallibleSteps, type Steps, together } from '../steps/steps.ts';

/** Context for the steps of a rollout. */
export interface RolloutContext extends CandidateContext {
  /** A migration's candidate is launched only inside its handover, so its rollout waits before the launch. */
  readonly phase: 'warming' | 'activation-issued';
  readonly checkCandidate?: () => FallibleSteps;
}

/** What a stage change records about the checks that it passed. */
export type PassedChecks = Pick<Persist, 'freeze'>;

/** Everything that must hold before a share is given or raised, and before the promotion. */
export function* passChecks(at: RolloutContext, shareOf: RolloutRecord['shareOf']): FallibleSteps<PassedChecks> {
  const [freeze] = yield* together([
    passFreeze(at.tx, at.e, at.phase),
    awaitObserver(at),
    checkCandidate(at),
    awaitPolicy(at),
    passPermit(at, 'deploy'),
    passPromotionGate(at),
    awaitReady(at, shareOf),
  ]);
  return { freeze };
}

function* checkCandidate(at: RolloutContext): FallibleSteps {
  if (at.checkCandidate !== undefined) yield* at.checkCandidate();
}

function* awaitPolicy(at: CandidateContext): Steps {
  const policy = at.e.rollout?.policy;
  if (policy?.kind !== 'unknown') return;
  const remedy = `fix the policy file; idunn plan ${at.tx.target} shows its faults`;
  yield { ...lookAgain(at, `a policy that can be read: ${policy.because}`), remedy };
}

function* awaitReady(at: CandidateContext, shareOf: RolloutRecord['shareOf']): Steps {
  if (shareOf === 'none' || readiness(at, shareOf) === 'ready') return;
  yield {
    ...lookAgain(at, 'the observer to confirm that the new version is healthy'),
    remedy: `idunn logs ${at.tx.target}`,
  };
}

/**
 * Whether the observer reports the candidate as fit for traffic (I4). A candidate that still waits for its grant cannot
 * be Ready yet, so a fresh `warming` presence is enough for it.
 */
export function readiness({ e, launch, plan }: CandidateContext, shareOf: RolloutRecord['shareOf']) {
  const { correlation } = slotOf(e, launch.id);
  if (correlation.kind !== 'seen' || correlation.value.activation !== launch.id || correlation.value.present === null)
    return 'unknown';
  const { present, ready } = correlation.value;
  const awaitsGrant = shareOf === 'reads' || runsBeforeGrant(plan) || keepsUnchanged(plan);
  const isReady = awaitsGrant ? present.state === 'warming' : ready?.activation === launch.id;
  return isReady && present.fresh ? 'ready' : 'lapsed';
}

/** The state of replica 1. While it cannot be restarted, the further replicas count as the incumbent (I14). */
export function incumbentState({ e }: CandidateContext): ReplicaState {
  const { admitted, restart } = e.target;
  const process = admitted === null ? 'absent' : slotOf(e, admitted.document.activation).process.kind;
  if (restart !== null) return 'returns';
  if (process === 'seen') return 'runs';
  return process === 'absent' && e.rollout?.restartWaits === true ? (e.rollout.further ?? 'waits') : 'returns';
}
