import type { Claim } from '../../model/claim.ts';
import { IDLE, type ServiceDecision, writeClaim } from './action.ts';
import { peerOf, type ServiceEvidence } from './evidence.ts';
import { isNextReady, mayRelease, nameNext } from './next.ts';

/**
 * Decides for a home whose operator's command waits for a freeze, or in the stages of a rollout. Either may last for
 * days, and a drained machine may be about to end. So a drain cancels the command, but only once the next home is
 * ready. The service then leaves like any other, with the release that serves.
 */
export function decideWaiting(e: ServiceEvidence, claim: Claim): ServiceDecision {
  if (!mayNameNext(e, claim)) return IDLE;
  // A drain that has ended takes its `next` back.
  const next = mustBeEmptied(e) || claim.next !== null ? nameNext(e, claim) : null;
  if (next !== null) return writeClaim(e, claim, next);
  return isDrainDue(e, claim) ? { kind: 'cancel-for-drain' } : IDLE;
}

const mayNameNext = (e: ServiceEvidence, claim: Claim): boolean =>
  e.claim.kind === 'seen' && claim.settled && e.isSetUnknown !== true;

/** Whether only the waiting command keeps the service on a drained machine. */
export const isDrainDue = (e: ServiceEvidence, claim: Claim): boolean =>
  mayNameNext(e, claim) && mustBeEmptied(e) && nameNext(e, claim) === null && isNextReady(e, claim) && mayRelease(e);

/** A machine that scaling drains to save money can wait, unless its provider is taking it away. */
export function mustBeEmptied(e: ServiceEvidence): boolean {
  const me = peerOf(e, e.me.member);
  if (me === undefined || me.member.wanted === 'active') return false;
  return me.member.isSpare !== true || (me.doubt !== undefined && me.doubt.kind !== 'unchecked');
}
