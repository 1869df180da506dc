import type { HomeStanding } from '@idunn/authority';
import { isRemoved } from '../../model/claim.ts';
import { isSameRun } from '../../model/field-schemas.ts';
import type { Tenure } from '../../model/tenure.ts';
import { known, type ServiceEvidence } from './evidence.ts';

type Facts = Pick<ServiceEvidence, 'me' | 'standing' | 'claim' | 'heardStamp' | 'tenure'>;

export const isLive = ({ phase }: Tenure): boolean => ['arriving', 'serving', 'leaving'].includes(phase);

/** The tenure under which this boot may run the service. */
export function liveTenure({ tenure, me }: Facts): Tenure | null {
  return tenure?.run === me.run && isLive(tenure) ? tenure : null;
}

/** Whether this boot was declared ended, or another boot has taken the service without a release by this one. */
export function isDeposed(facts: Facts, { claim: heldClaim }: Tenure): boolean {
  const latestClaim = known(facts.claim);
  if (facts.standing === 'displaced' || facts.heardStamp > heldClaim.stamp) return true;
  return latestClaim !== null && (latestClaim.stamp !== heldClaim.stamp || !isSameRun(latestClaim.home, facts.me));
}

/** Whether this machine's engine may start the service (R1). */
export function standingOf(facts: Facts): HomeStanding {
  const claim = known(facts.claim);
  const live = liveTenure(facts);
  if (live !== null && !isDeposed(facts, live)) {
    const { stamp, schemas, pinned } = claim ?? live.claim;
    const schemaFields = schemas === undefined || pinned !== undefined ? {} : { schemas };
    return { kind: live.phase === 'serving' ? 'here' : 'moving', stamp, ...schemaFields };
  }

  if (facts.standing === 'displaced') return { kind: 'unknown', because: 'this boot was declared ended, or is a copy' };
  if (facts.claim.kind === 'unknown') return { kind: 'unknown', because: facts.claim.because };
  if (claim === null || isRemoved(claim)) return { kind: 'unclaimed' };
  if (claim.home?.member !== facts.me.member) return { kind: 'elsewhere', machine: claim.home?.member ?? null };

  // The claim names this machine, but no tenure is valid. Either this boot's tenure is over, or it has not begun.
  const hasHeld = facts.tenure?.run === facts.me.run && facts.tenure.claim.stamp >= claim.stamp;
  if (hasHeld) return { kind: 'elsewhere', machine: null };
  return { kind: 'unknown', because: 'this machine is taking its claim, and the data is not in place yet' };
}
