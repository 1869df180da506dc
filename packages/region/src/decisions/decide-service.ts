import { isRemoved } from '../model/claim.ts';
import { isSameRun } from '../model/field-schemas.ts';
import { IDLE, record, type ServiceDecision } from './service/action.ts';
import { decideArriving, decideInstalling } from './service/arriving.ts';
import { known, type ServiceEvidence } from './service/evidence.ts';
import { decideFollowing } from './service/following.ts';
import { decideFormerHome, decideLeaving } from './service/leaving.ts';
import { isDeposed, liveTenure } from './service/may-run.ts';
import { decideServing } from './service/serving.ts';
import { decideSiteCopy } from './service/site.ts';
import { decideTaking } from './service/taking.ts';

/** The next action of one machine for one service. Pure: the same evidence gives the same action. */
export function decideService(e: ServiceEvidence): ServiceDecision {
  const decision = decide(e);
  return e.resting.some((kind) => kind === decision.kind) ? IDLE : decision;
}

function decide(e: ServiceEvidence): ServiceDecision {
  const claim = known(e.claim);
  const live = liveTenure(e);
  if (live !== null) {
    if (isDeposed(e, live)) return record(live, { phase: 'fenced' });
    // Without the bucket, the tenure's own copy of the claim is enough for everything except a write.
    const held = claim ?? live.claim;
    if (live.phase === 'arriving') return decideArriving(e, live, held);
    if (live.phase === 'leaving') return decideLeaving(e, live, held);
    return decideSiteCopy(e, held) ?? decideServing(e, live, held);
  }
  const former = e.tenure === null ? null : decideFormerHome(e, e.tenure, claim);
  if (former !== null) return former;
  if (claim === null || e.standing !== 'present') return IDLE;
  const copying = decideSiteCopy(e, claim);
  if (copying !== null) return copying;
  if (isRemoved(claim)) return e.following === null ? IDLE : { kind: 'halt' };
  if (isSameRun(claim.home, e.me)) return e.heardStamp > claim.stamp ? IDLE : decideInstalling(e, claim);
  return decideTaking(e, claim) ?? decideFollowing(e, claim);
}
