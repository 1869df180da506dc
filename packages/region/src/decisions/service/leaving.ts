import { type Claim, isRemoved, unpinned } from '../../model/claim.ts';
import { isSameRun } from '../../model/field-schemas.ts';
import type { Tenure } from '../../model/tenure.ts';
import { changed, IDLE, record, type ServiceDecision, troubled, writeClaim } from './action.ts';
import { avoiding, sendIfNeeded, successorOf } from './arriving.ts';
import { known, type ServiceEvidence } from './evidence.ts';
import { ownJobs } from './jobs.ts';
import { asleepHere } from './sleep.ts';

/** Gives up the service: stop the program, write the marker last, and flush everything to the bucket. */
export function decideLeaving(e: ServiceEvidence, tenure: Tenure, claim: Claim): ServiceDecision {
  const { left, finished } = e.memory.done;
  if (left === undefined) return { kind: 'leave' };
  // The final flush failed, so the claim was not released. The service starts here again under the same stamp.
  if (finished === 'failed') return record(tenure, { phase: 'arriving', claim });
  if (finished === undefined) {
    if (e.resting.includes('finish')) return record(tenure, { phase: 'arriving', claim });
    const release = known(e.mark)?.release ?? claim.release;
    const send = e.sending === null ? sendIfNeeded(e, claim) : null;
    return send ?? { kind: 'finish', mark: { stamp: claim.stamp, marker: e.freshId, release } };
  }

  const past = { ...ownJobs(e, claim), ...asleepHere(e, claim) };
  const source = { how: 'released', from: e.me.member, ...finished, ...past, proof: null, atMs: e.wallMs } as const;
  const failed = claim.settled ? {} : { next: successorOf(e, claim), avoid: avoiding(claim, e.me.member) };
  return record(tenure, { phase: 'releasing', claim: changed(e, unpinned(claim), { home: null, source, ...failed }) });
}

/**
 * Decides the cleanup after this machine has released or lost a claim. Returns `null` if no cleanup has to happen
 * before the machine takes a claim again.
 */
export function decideFormerHome(e: ServiceEvidence, tenure: Tenure, claim: Claim | null): ServiceDecision | null {
  if (tenure.phase === 'gone') return null;
  const { done } = e.memory;
  const { stamp } = tenure.claim;
  const isThisRun = tenure.run === e.me.run;
  const isFenced = isThisRun && tenure.phase === 'fenced';
  if (isFenced && done.left === undefined) return { kind: 'leave' };
  // Stop the copiers before the release (R3).
  const mayCopy = isFenced || (isThisRun && isRemoved(tenure.claim));
  if (mayCopy && done.halted === undefined) return { kind: 'halt' };

  if (claim === null) return null;
  if (claim.stamp === stamp && isSameRun(claim.home, e.me)) {
    // An earlier request may still land, so the release is sent until the claim has changed.
    if (tenure.phase === 'releasing') return writeClaim(e, tenure.claim, {});
    return troubled('home-fenced', 'This boot was declared ended, or is a copy of another machine.');
  }
  if (isRemoved(tenure.claim) && claim.home?.member !== e.me.member) return record(tenure, { phase: 'gone' });
  const isStillOurs = claim.stamp === stamp || (claim.home?.member === e.me.member && !isFenced);
  if (isStillOurs) return isFenced ? IDLE : null;

  const hasReleased = tenure.phase === 'releasing';
  // Keep the data in place until the new home has settled, because the service may come back here. Verifying the data
  // now would also compete with the service's start.
  if (hasReleased && !claim.settled && claim.source?.marker === tenure.claim.source?.marker) return null;
  if (!hasReleased && done.left === undefined) return { kind: 'leave' };
  if (done.halted === undefined) return { kind: 'halt' };
  // Old data that cannot be moved must not keep the service from coming back.
  if (hasReleased && claim.home === null && e.resting.includes('set-aside')) return null;
  const copy = tenure.claim.source?.copy;
  const released = hasReleased && copy?.stamp === stamp ? copy : null;
  return done.setAside === undefined ? { kind: 'set-aside', released } : record(tenure, { phase: 'gone' });
}
