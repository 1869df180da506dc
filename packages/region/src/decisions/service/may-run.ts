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
export function isDeposed(e: Facts, { claim: held }: Tenure): boolean {
  const read = known(e.claim);
  if (e.standing === 'displaced' || e.heardStamp > held.stamp) return true;
  return read !== null && (read.stamp !== held.stamp || !isSameRun(read.home, e.me));
}

/** Whether this machine's engine may start the service (R1). */
export function standingOf(e: Facts): HomeStanding {
  const claim = known(e.claim);
  const live = liveTenure(e);
  if (live !== null && !isDeposed(e, live)) {
    const { stamp, schemas, pinned } = claim ?? live.claim;
    const described = schemas === undefined || pinned !== undefined ? {} : { schemas };
    return { kind: live.phase === 'serving' ? 'here' : 'moving', stamp, ...described };
  }
  if (e.standing === 'displaced') return { kind: 'unknown', because: 'this boot was declared ended, or is a copy' };
  if (e.claim.kind === 'unknown') return { kind: 'unknown', because: e.claim.because };
  if (claim === null || isRemoved(claim)) return { kind: 'unclaimed' };
  if (claim.home?.member !== e.me.member) return { kind: 'elsewhere', machine: claim.home?.member ?? null };
  const hasHeld = e.tenure?.run === e.me.run && e.tenure.claim.stamp >= claim.stamp;
  if (hasHeld) return { kind: 'elsewhere', machine: null };
  return { kind: 'unknown', because: 'this machine is taking its claim, and the data is not in place yet' };
}
