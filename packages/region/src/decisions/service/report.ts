// Derives what a member reports about a service: its entries in the beat, its incidents, and its route.

import type { FollowedCopy, Hosted, Sending } from '../../model/beat.ts';
import { type Claim, isPinned, isRemoved, lossOfTake } from '../../model/claim.ts';
import { isSameRun } from '../../model/field-schemas.ts';
import { FORMAT_3, FORMAT_4 } from '../../model/member.ts';
import type { OwnSending } from '../../ports/copies.ts';
import type { SeenMember } from '../../ports/roster.ts';
import type { Edge } from '../../ports/traffic.ts';
import type { ActionKind, Idle } from './action.ts';
import { isUp, known, peerOf, type ServiceEvidence } from './evidence.ts';
import { paceOf } from './following.ts';
import { ownJobs } from './jobs.ts';
import { liveTenure } from './may-run.ts';
import { whyRolloutEnded } from './rollout.ts';
import { asleepHere } from './sleep.ts';
import { mayTakeFromSilent } from './taking.ts';

type Trouble = NonNullable<Idle['trouble']>;

/** A copy that lags by more than this opens an incident. */
const STALLED_MS = 60_000;
/** A loss of writes is never resolved, so its incident closes after this time. `status` still shows the loss. */
const LOSS_REPORTED_MS = 3_600_000;
/** An incident opens if a claim is still pinned this long after its migration, whatever the cause. */
const PIN_OUTLIVED_MS = 5_000;
/** A refused action becomes an incident after this many repeats. */
const REPEATS = 3;

/** The refusal of the first of these actions that has failed `least` times in a row. */
function repeatedRefusal(e: ServiceEvidence, kinds: readonly ActionKind[], least = 1): Trouble | null {
  const why = kinds.map((kind) => e.memory.failed[kind]).find((failed) => (failed?.count ?? 0) >= least)?.why;
  return why === undefined ? null : { code: why.code, detail: why.reason.slice(0, 4_096) };
}

const reasonOf = (e: ServiceEvidence, kinds: readonly ActionKind[], least = 1): string | null =>
  repeatedRefusal(e, kinds, least)?.detail ?? null;

/**
 * The repeated failure that keeps a tenure from advancing. It blocks all else that this machine does for the service.
 */
const whyStuck = (e: ServiceEvidence): Trouble | null =>
  e.tenure === null || e.tenure.phase === 'gone'
    ? null
    : repeatedRefusal(e, ['leave', 'halt', 'set-aside', 'record'], REPEATS);

/** What the beat reports about a service whose claim names this boot. */
export function hostedOf(e: ServiceEvidence): Hosted | null {
  const claim = known(e.claim) ?? liveTenure(e)?.claim ?? null;
  if (claim === null || !isSameRun(claim.home, e.me)) return null;
  const { service, stamp, write } = claim;
  const sending = e.sending?.stamp === stamp ? sendingInBeat(e.sending, e.floor) : null;
  const { arrival } = e.memory;
  const past = { ...ownJobs(e, claim), ...asleepHere(e, claim) };
  return { service, stamp, claim: write, state: hostedState(e, claim), sending, arrival, ...past };
}

function sendingInBeat(own: OwnSending, floor = 1): Sending {
  const { stamp: _stamp, scanMs: _scanMs, isPolled: _isPolled, byKind, round, ...sending } = own;
  return { ...sending, ...(byKind && floor >= FORMAT_3 && { byKind }), ...(round && floor >= FORMAT_4 && { round }) };
}

function hostedState(e: ServiceEvidence, claim: Claim): Hosted['state'] {
  const phase = e.tenure?.claim.stamp === claim.stamp ? e.tenure.phase : 'arriving';
  if (phase === 'leaving' || phase === 'releasing') return 'leaving';
  if (phase === 'fenced' || phase === 'gone') return 'failing';
  if (phase === 'serving' && isUp(known(e.local))) return 'serving';
  if (phase === 'serving' && claim.wanted !== 'running') return 'down';
  return reasonOf(e, ['arrive', 'install', 'prepare']) === null ? 'arriving' : 'failing';
}

/** What the beat reports about a copy that this machine keeps, or should keep, of another member's service. */
export function followedOf(e: ServiceEvidence): FollowedCopy | null {
  const claim = known(e.claim);
  if (claim === null || isRemoved(claim) || claim.home?.member === e.me.member) return null;
  const { following } = e;
  const about = { service: claim.service, stamp: following?.stamp ?? claim.stamp, release: claim.release };
  const problem = whyStuck(e)?.detail ?? reasonOf(e, ['prepare', 'follow']);
  if (problem !== null) return paceOf(e, claim) === null ? null : { ...about, state: 'unable', problem };
  if (following === null) return null;
  const isCurrent = following.state === 'current' && following.stamp === claim.stamp;
  const isReady = following.pace === 'close' && claim.next === e.me.member && e.memory.prepared === claim.release;
  return { ...about, state: isCurrent ? (isReady ? 'ready' : 'warm') : 'fetching', problem: following.problem };
}

/** Problems that the operator should see, in addition to a decision's own `trouble`. */
export function troublesOf(e: ServiceEvidence): readonly Trouble[] {
  const toTrouble = (code: Trouble['code'], detail: string | null): Trouble | null =>
    detail === null ? null : { code, detail };
  return [
    toTrouble('arrival-failed', whyNotArrived(e)),
    toTrouble('copy-stalled', whyNotCopied(e)),
    toTrouble('writes-lost', recentLoss(e)),
    toTrouble('rollout-interrupted', recentRolloutEnd(e)),
    whyStuck(e),
  ].filter((trouble) => trouble !== null);
}

/** Only the machine that took the service reports the loss, so that there is one notification (R8). */
function recentLoss(e: ServiceEvidence): string | null {
  const claim = known(e.claim);
  if (claim?.home?.member !== e.me.member || e.wallMs - (claim.source?.atMs ?? 0) >= LOSS_REPORTED_MS) return null;
  const loss = lossOfTake(claim);
  const time = (atMs: number): string => new Date(atMs).toISOString().slice(0, 19).replace('T', ' ');
  return loss
    ? `Writes on ${loss.machine} from ${time(loss.fromMs)} until ${time(loss.untilMs)} UTC may be lost.`
    : null;
}

/** Only the machine that took the service reports it, so that there is one notification. */
function recentRolloutEnd(e: ServiceEvidence): string | null {
  const claim = known(e.claim);
  if (claim?.home?.member !== e.me.member || claim.source?.from !== claim.rollout?.machine) return null;
  return e.wallMs - (claim.source?.atMs ?? 0) < LOSS_REPORTED_MS ? whyRolloutEnded(claim) : null;
}

function whyNotArrived(e: ServiceEvidence): string | null {
  const claim = known(e.claim);
  const live = liveTenure(e);
  if (live !== null && claim?.halfMigrated === true) return halfMigrated(claim.service);
  const isOrphan = e.proof !== null || (claim !== null && mayTakeFromSilent(e, claim));
  const isMine = live !== null || claim?.home?.member === e.me.member || isOrphan;
  const isAskedDown = claim?.wanted === 'down' && (e.memory.revoked === undefined || known(e.local)?.wanted === 'down');
  const isOver = live?.phase === 'serving' && (known(e.local)?.state === 'admitted' || isAskedDown);
  if (!isMine || isOver) return null;
  return reasonOf(e, ['arrive']) ?? reasonOf(e, ['install', 'prepare', 'survey', 'write-claim'], REPEATS);
}

const halfMigrated = (service: string): string =>
  `A machine ended while it migrated the database of ${service}, which may be half migrated. Any files are from ` +
  `before that. Check the database, or restore a backup. Then run idunn up ${service}.`;

function whyNotCopied(e: ServiceEvidence): string | null {
  if (liveTenure(e) === null) return null;
  const claim = known(e.claim);
  const isStaying = claim?.settled === true && claim.next === null;
  const kinds: ActionKind[] = ['send', 'write-mark', 'store-package', 'flush-server'];
  // Report a failed flush only while the claim is pinned. Other flushes are not retried, so their incident would never
  // close.
  // A service that enters the region stays pinned for its whole first copy, which may rightly take hours.
  const isFirstCopy =
    claim?.pinned === null && e.sending?.problem === null && (!e.sending.whole || 'round' in e.sending);
  if (claim !== null && isPinned(claim) && !isFirstCopy) kinds.push('flush');
  const behindMs = e.wallMs - (e.sending?.dueMs ?? e.sending?.untilMs ?? e.wallMs);
  const stall = behindMs > STALLED_MS ? (e.sending?.problem ?? 'The copy has stood still for over a minute.') : null;
  const why = reasonOf(e, isStaying ? kinds : [...kinds, 'finish'], REPEATS) ?? stall;
  // Data that is copied in rounds needs a whole round after each deployment.
  if (isFirstCopy || (e.pinOutlivedMs ?? 0) <= (e.sending?.round ? STALLED_MS : PIN_OUTLIVED_MS)) return why;
  const failover =
    claim?.pinned === null
      ? 'Until then the service cannot fail over.'
      : 'A failover would go back to the version and the data from before it, and lose all writes since.';
  return `The data of the last migration is not all in the bucket yet. ${failover} ${why ?? ''}`.trimEnd();
}

/** Where the router sends a service's requests. `null`: nowhere; `undefined`: the home's address is not known yet. */
export function edgeOf(claim: Claim, peers: readonly SeenMember[]): Edge | null | undefined {
  if (isRemoved(claim)) return null;
  const { service, stamp, release, home } = claim;
  const moving = claim.wanted === 'running' && (home === null || claim.next !== null || !claim.settled);
  if (home === null) return { service, stamp, release, home, moving };
  const address = peerOf({ peers }, home.member)?.member.address;
  return address === undefined
    ? undefined
    : { service, stamp, release, home: { member: home.member, address }, moving };
}
