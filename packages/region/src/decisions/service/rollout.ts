// Keeps a rollout in its service's claim, so that every member knows of it, and the next home can say how it ended.

import { canonicalJson } from '@idunn/kernel';
import { type Claim, type ClaimedRollout, isPinned } from '../../model/claim.ts';
import { FORMAT_4 } from '../../model/member.ts';
import { choose } from '../choose.ts';
import { type ServiceAction, writeClaim } from './action.ts';
import { known, type ServiceEvidence } from './evidence.ts';
import { isDrainDue, mustBeEmptied } from './waiting.ts';

/**
 * Writes the home's rollout into the claim, and cancels it for a drain. The claim gives the cause first, because no
 * record of the rollout moves with the service. Returns `null` if neither is due.
 */
export function decideRollout(e: ServiceEvidence, claim: Claim): ServiceAction | null {
  const local = known(e.local)?.rollout;
  if (local === undefined || e.claim.kind !== 'seen') return null;
  // No member gets ready for a pinned claim, and the pin lasts until the canary has started.
  const isEnding = isPinned(claim)
    ? mustBeEmptied(e) && choose(claim, e.peers, e.claims).length > 0
    : isDrainDue(e, claim);
  const rollout: ClaimedRollout = {
    revision: local.revision,
    isSplit: local.isSplit,
    machine: e.me.member,
    ...(isEnding && { endedBy: 'drain' }),
  };
  const isNoted = (e.floor ?? 1) < FORMAT_4 || canonicalJson(claim.rollout ?? null) === canonicalJson(rollout);
  if (!isNoted) return e.resting.includes('write-claim') ? null : writeClaim(e, claim, { rollout });
  return isEnding ? { kind: 'cancel-for-drain' } : null;
}

/** Takes out a rollout that has ended on its home, whose own records say how. */
export function withoutFinishedRollout(e: ServiceEvidence, claim: Claim): Claim {
  const { rollout, ...rest } = claim;
  return rollout?.endedBy === undefined && known(e.local)?.rollout === undefined ? rest : claim;
}

/** The claim for a member that takes it without the home's records. The rollout has ended with them. */
export const abandonRollout = (claim: Claim): Claim =>
  claim.rollout === undefined ? claim : { ...claim, rollout: { endedBy: 'failover', ...claim.rollout } };

/** What became of a rollout that the region has ended, or `null` if there is none. */
export function whyRolloutEnded({ service, rollout }: Claim): string | null {
  if (rollout?.endedBy === undefined) return null;
  const { isSplit, revision, machine, endedBy } = rollout;
  const cause = endedBy === 'drain' ? `${machine} was drained` : `${service} failed over from ${machine}`;
  const name = `${isSplit ? 'split with' : 'rollout of'} ${revision.slice(0, 12)}`;
  return `The ${name} was aborted, because ${cause}. The old version has all traffic.`;
}
