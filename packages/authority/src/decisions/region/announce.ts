import { traitsOf } from '@idunn/config';
import { overlapsAfterGrant } from '../../records/migration.ts';
import { requestedSplit } from '../../records/transaction.ts';
import { blockedBy, type CandidateContext } from '../candidate/intent.ts';
import { agreedPosition } from '../checks/rows.ts';
import { attempt, bestEffort, type FallibleSteps } from '../steps/steps.ts';
import { isRegional, stampOfEpoch, whyNotClaimed } from './home.ts';

type BeforeStages = { readonly beforeStages?: true };

/**
 * Stores the package in the region before its program may write, so that another machine can run the build that wrote
 * last. This follows the freeze check, because a failover would start the announced build. A restart under a claim
 * needs no bucket.
 */
export function* announce(at: CandidateContext, when: BeforeStages = {}): FallibleSteps {
  const { tx, e, subject, plan, untilMs } = at;
  const { kind } = tx.request;
  if (!isRegional(plan) || kind === 'arrive' || kind === 'continuity' || kind === 'replicate') return;
  if (kind !== 'restart' || e.home?.kind === 'unclaimed') {
    const migrates = tx.migration === undefined || tx.migration.skipped ? {} : ({ migrates: true } as const);
    const effect = {
      kind: 'announce',
      plan: subject.plan,
      release: subject.release,
      ...migrates,
      ...leastStampFor(at),
      ...when,
    } as const;
    yield* attempt(e, effect, { what: 'the region to store the release', untilMs });
  }
  yield* blockedBy(at, whyNotClaimed(tx.target, e.home, plan) === null ? null : 'the claim to name this machine');
}

/** Like `announce`, for a candidate that may get a share first. A failover must go on starting the old version. */
export const announceEarly = (at: CandidateContext): FallibleSteps =>
  announce(at, mayHaveStages(at) ? BEFORE_STAGES : {});

const BEFORE_STAGES = { beforeStages: true } as const;

function mayHaveStages({ tx, e }: CandidateContext): boolean {
  const policy = e.rollout?.policy;
  const hasRules = policy?.kind === 'unknown' || (policy?.kind === 'seen' && policy.value.rollout !== undefined);
  return hasRules || requestedSplit(tx) !== undefined;
}

/**
 * Prepares the region for a canary. One that may migrate the data as it starts needs a pin (R10). The region takes that
 * back once the canary serves, because a failover would otherwise lose every write of the stages.
 */
export function* announceCanary(at: CandidateContext): FallibleSteps {
  const { tx, e, plan, untilMs } = at;
  yield* announce(at, BEFORE_STAGES);
  if (!isRegional(plan) || !overlapsAfterGrant(tx)) return;
  const what = 'the region to store the data from before the canary';
  yield* attempt(e, { kind: 'pin-copy', ...BEFORE_STAGES }, { what, untilMs });
}

/**
 * The lowest stamp that the claim may get. A database server outlives a region's bucket, and refuses every stamp below
 * the last one that it has seen.
 */
function leastStampFor({ e, plan }: CandidateContext): { readonly leastStamp?: number } {
  const lastStamp = stampOfEpoch(Math.max(agreedPosition(e.rows)?.epoch ?? 0, e.target.highestEpoch));
  return traitsOf(plan.state).isFencedByLogin ? { leastStamp: lastStamp + 1 } : {};
}

/**
 * Asks the region to pin its copy of the fenced data before a migration (R10). Requests wait meanwhile, so a refusal is
 * not retried, and the old version returns. A deployment that takes the service out of its region needs no bucket.
 */
export function* pinCopy({ e, plan, untilMs }: Pick<CandidateContext, 'e' | 'plan' | 'untilMs'>): FallibleSteps {
  const what = 'the region to store the data from before the migration';
  if (isRegional(plan)) yield* attempt(e, { kind: 'pin-copy' }, { what, untilMs, failFast: true });
  else if (e.home?.kind === 'here') yield* bestEffort(e, { kind: 'pin-copy' }, what, 1);
}
