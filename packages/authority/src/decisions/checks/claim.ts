import type { Plan } from '@idunn/config';
import { type Refusal, refusal } from '@idunn/kernel';
import type { OwnerClaim } from '../../ports/lease-port.ts';
import type { Deployable } from '../../records/replica.ts';
import type { TargetRecord } from '../../records/target.ts';
import type { TransactionRecord } from '../../records/transaction.ts';
import type { EffectOf } from '../steps/effects.ts';
import { type DeployEvidence, planOf } from '../steps/evidence.ts';

export type ClaimJudgement =
  | { readonly kind: 'ours'; readonly highestEpoch: number; readonly takenOver: boolean }
  | { readonly kind: 'refused'; readonly why: Refusal }
  | { readonly kind: 'unknown'; readonly because: string };

export const isOwnClaim = (plan: Plan, claim: OwnerClaim): boolean =>
  claim.fleet === plan.fleet && claim.target === plan.target;

/**
 * The claim names an epoch that no record knows: an engine died before its intent, or the records were restored from a
 * backup. An unrecorded launch may then run, with its lease row in another location.
 */
export const isOlderThanClaim = ({
  claim,
  target,
}: Pick<DeployEvidence, 'claim'> & { readonly target: Pick<TargetRecord, 'highestEpoch'> }): boolean =>
  claim.kind === 'seen' && claim.value.highestEpoch > target.highestEpoch;

/** Refuses a state that another fleet or target owns, until the operator has taken over exactly that claim. */
export function judgeClaim(tx: TransactionRecord, e: DeployEvidence, plan: Plan): ClaimJudgement {
  if (plan.state === null) return { kind: 'ours', highestEpoch: 0, takenOver: false };
  switch (e.claim.kind) {
    case 'unknown':
      return { kind: 'unknown', because: `the owner claim beside the state cannot be read: ${e.claim.because}` };
    case 'absent':
      return { kind: 'ours', highestEpoch: 0, takenOver: false };
    case 'seen':
      break;
  }
  const claim = e.claim.value;
  if (isOwnClaim(plan, claim)) {
    // The intent consumes the consent. Until then, a claim that is already ours was written under that consent.
    const takenOver = e.consent?.claim.stateId === claim.stateId;
    return { kind: 'ours', highestEpoch: claim.highestEpoch, takenOver };
  }
  if (consents(e, claim)) return { kind: 'ours', highestEpoch: claim.highestEpoch, takenOver: true };
  const owner = `${claim.fleet}/${claim.target}`;
  return {
    kind: 'refused',
    why: {
      ...refusal('foreign-claim', `The state of ${tx.target} belongs to ${owner}.`),
      remedy: `If ${owner} is gone, run: idunn takeover ${tx.target} --confirm ${owner}`,
    },
  };
}

/** Writes the intent's claim only over the claim that was read, so that a concurrent owner is not overwritten. */
export function claimFor(e: DeployEvidence, subject: Deployable, highestEpoch: number): EffectOf<'write-claim'> | null {
  const { fleet, target, state } = planOf(e, subject.plan);
  if (state === null) return null;
  const claim = { schema: 'idunn.owner-claim/v1', fleet, target, stateId: state.stateId, highestEpoch } as const;
  return { kind: 'write-claim', plan: subject.plan, claim, over: e.claim.kind === 'seen' ? e.claim.value : null };
}

/** A consent applies to one exact claim. If the foreign owner has changed the claim since, a new consent is needed. */
function consents(e: DeployEvidence, claim: OwnerClaim): boolean {
  const given = e.consent?.claim;
  return (
    given !== undefined &&
    given.fleet === claim.fleet &&
    given.target === claim.target &&
    given.stateId === claim.stateId &&
    given.highestEpoch === claim.highestEpoch
  );
}
