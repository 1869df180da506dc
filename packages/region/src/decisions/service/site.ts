// Decides which release of a static site this machine serves. A site has no writer, so every member serves a copy.

import type { Digest } from '@idunn/kernel';
import type { ServedSite } from '../../model/beat.ts';
import { type Claim, isServedEverywhere } from '../../model/claim.ts';
import type { ServiceAction } from './action.ts';
import { known, type ServiceEvidence } from './evidence.ts';
import { liveTenure } from './may-run.ts';
import { wantedHere } from './serving.ts';
import { hasNamesake } from './taking.ts';
import { isHere, prepare } from './together.ts';

const wantsCopy = (e: ServiceEvidence, claim: Claim): boolean =>
  isServedEverywhere(claim) && !isHere(e, claim) && !hasNamesake(e);

const hasCopy = ({ siteCopy }: ServiceEvidence, { release }: Claim): boolean =>
  siteCopy?.release === release && siteCopy.isServed;

/** The next step towards the copy that this machine should have. `null` if there is none, or it is in backoff. */
export function decideSiteCopy(e: ServiceEvidence, claim: Claim): ServiceAction | null {
  const action = nextStep(e, claim);
  return action === null || e.resting.includes(action.kind) ? null : action;
}

function nextStep(e: ServiceEvidence, claim: Claim): ServiceAction | null {
  const local = known(e.local);
  if (e.local.kind === 'unknown' || local?.busy === true) return null;
  if (wantsCopy(e, claim)) {
    if (hasCopy(e, claim) || local?.state === 'admitted') return null;
    return e.memory.prepared === claim.release ? { kind: 'serve-site', release: claim.release } : prepare(e, claim);
  }
  // A new home answers from its copy until its arrival has replaced that.
  const isArriving = isServedEverywhere(claim) && isHere(e, claim) && local?.state !== 'admitted';
  return e.siteCopy === undefined || isArriving ? null : { kind: 'drop-site' };
}

/**
 * The release that this machine's router may serve from its own disk. The home's router passes it on to the others, so
 * that they learn of a `down` even while the bucket or their daemons are away.
 */
export function servedHere(e: ServiceEvidence, claim: Claim): Digest | null {
  if (!isServedEverywhere(claim)) return null;
  if (!isHere(e, claim)) return hasCopy(e, claim) ? claim.release : null;
  const tenure = liveTenure(e);
  const wanted = tenure?.phase === 'serving' ? wantedHere(e, tenure, claim) : claim.wanted;
  return isServedEverywhere({ ...claim, wanted }) ? claim.release : null;
}

/** What the beat reports about this machine's copy of another member's site. */
export function servedSiteOf(e: ServiceEvidence): ServedSite | null {
  const claim = known(e.claim);
  if (claim === null || !isServedEverywhere(claim) || isHere(e, claim)) return null;
  const isServed = hasCopy(e, claim);
  const refusal = e.memory.failed[e.memory.prepared === claim.release ? 'serve-site' : 'prepare']?.why.reason;
  const problem = hasNamesake(e) ? `It has a ${claim.service} of its own.` : (refusal?.slice(0, 4_096) ?? null);
  return { service: claim.service, release: claim.release, isServed, problem: isServed ? null : problem };
}
