import { blockedBy, type CandidateContext } from '../candidate/intent.ts';
import { attempt, type Fallible } from '../steps/steps.ts';
import { isRegional, whyNotClaimed } from './home.ts';

/**
 * Stores the package in the region before its program may write, so that another machine can run the build that wrote
 * last. This follows the freeze check, because a failover would start the announced build. A restart under a claim
 * needs no bucket.
 */
export function* announce(at: CandidateContext): Fallible {
  const { tx, e, subject, plan, untilMs } = at;
  const { kind } = tx.request;
  if (!isRegional(plan) || kind === 'arrive' || kind === 'continuity') return;
  if (kind !== 'restart' || e.home?.kind === 'unclaimed') {
    const effect = { kind: 'announce', plan: subject.plan, release: subject.release } as const;
    yield* attempt(e, effect, { what: 'the region to store the release', untilMs });
  }
  yield* blockedBy(at, whyNotClaimed(tx.target, e.home, plan) === null ? null : 'the claim to name this machine');
}
