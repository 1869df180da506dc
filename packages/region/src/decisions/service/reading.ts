// Decides how often a member reads a service's claim from the bucket.

import { type Claim, isRemoved } from '../../model/claim.ts';
import { isSameRun } from '../../model/field-schemas.ts';
import { known, peerOf, type ServiceEvidence } from './evidence.ts';
import { followedOf } from './report.ts';

/** While a move holds requests, both machines read the claim this often, for at most `HURRY_MS`. */
const CUT_READ_MS = 25;
const HURRY_MS = 20_000;
const WAITING_READ_MS = 250;
const UNSETTLED_READ_MS = 1_000;
const SILENT_MS = 10_000;

/**
 * How soon to read the claim again. `null` means only when a beat or a router hints at a change, so that an idle region
 * makes no requests. `readyForMs` is how long this machine has been ready to take the claim.
 */
export function readEveryMs(e: ServiceEvidence, readyForMs: number): number | null {
  const claim = known(e.claim);
  if (claim === null) return e.claim.kind === 'unknown' ? UNSETTLED_READ_MS : null;
  if (isRemoved(claim)) return null;
  const isTaken = isSameRun(claim.home, e.me);
  // The next home keeps reading even if its copy has briefly fallen behind. The current home acts on an earlier beat,
  // so it may release the claim anyway.
  if (claim.next === e.me.member && e.following?.pace === 'close' && !isTaken) {
    // Once the claim is open, further reads only delay the take.
    const awaitsRelease = followedOf(e)?.state === 'ready' && claim.home !== null && readyForMs < HURRY_MS;
    return awaitsRelease ? CUT_READ_MS : WAITING_READ_MS;
  }
  // The old home reads often until the claim is taken, because it can then forward the requests that it holds. Learning
  // that the new home has settled is less urgent.
  if (awaitsSuccessor(e, claim)) return claim.home === null ? CUT_READ_MS : WAITING_READ_MS;
  if (isTaken) return e.heardStamp > claim.stamp ? UNSETTLED_READ_MS : null;
  return isAtRest(e, claim) ? null : UNSETTLED_READ_MS;
}

/** Whether this machine is the old or new home in a move, so that clients are waiting for it. */
export function isInCut(e: ServiceEvidence): boolean {
  const claim = known(e.claim);
  if (claim === null) return false;
  const isArriving = isSameRun(claim.home, e.me) && !claim.settled && claim.source?.how === 'released';
  const isReleasing =
    e.tenure?.phase === 'releasing' && isSameRun(claim.home, e.me) && claim.stamp === e.tenure.claim.stamp;
  const isLeaving = e.tenure?.phase === 'leaving' || isReleasing;
  return isLeaving || awaitsSuccessor(e, claim) || (isArriving && e.claimKnownForMs < HURRY_MS);
}

function awaitsSuccessor(e: ServiceEvidence, claim: Claim): boolean {
  const hasReleased = e.tenure?.phase === 'releasing' && claim.stamp <= e.tenure.claim.stamp + 1;
  const isOpen = (claim.home === null || !claim.settled) && !isSameRun(claim.home, e.me);
  return hasReleased && isOpen && e.claimKnownForMs < HURRY_MS;
}

/** Whether the home is sending beats, and reports that it holds exactly this claim. */
function isAtRest(e: ServiceEvidence, claim: Claim): boolean {
  const home = peerOf(e, claim.home?.member ?? null);
  if (home === undefined || home.silentMs > SILENT_MS || e.heardStamp > claim.stamp) return false;
  const hosted = home.beat?.services.find(({ service }) => service === claim.service);
  return claim.settled && claim.next === null && hosted?.claim === claim.write;
}
