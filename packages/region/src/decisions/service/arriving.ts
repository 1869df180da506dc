// Decides the steps of a machine that has taken a claim: installing the data, then starting the program.

import type { Digest } from '@idunn/kernel';
import { type Claim, isPinned, unpinned } from '../../model/claim.ts';
import type { Tenure } from '../../model/tenure.ts';
import { choose, FRESH_BEAT_MS } from '../choose.ts';
import { changed, IDLE, record, type ServiceAction, type ServiceDecision } from './action.ts';
import { failuresOf, known, peerOf, type ServiceEvidence } from './evidence.ts';
import { dataUntilMs } from './jobs.ts';
import { isLive } from './may-run.ts';
import { hasAwakeClient } from './sleep.ts';
import { awaitedServers, followsTo, INSTALL_ATTEMPTS, isOverdue, isStranded, ledBy, prepare } from './together.ts';

/** After this many takes without an admission, the service stays where it is and needs an operator. */
export const TAKES_LIMIT = 3;

const LEAST_START_MS = 15_000;
const UNKNOWN_START_MS = 60_000;
const FAILOVER_START_MS = 600_000;

/**
 * Installs the data from the claim's source. This applies while the claim names this boot, and no program has run under
 * its stamp yet.
 */
export function decideInstalling(e: ServiceEvidence, claim: Claim): ServiceDecision {
  const { source, stamp, release } = claim;
  const found = known(e.local)?.wanted ?? 'removed';
  const tenure: Tenure = { schema: 'idunn.tenure/v1', run: e.me.run, phase: 'arriving', claim, ran: false, found };
  // A first claim uses the data that is already on this machine.
  if (source === null) return record(tenure, { phase: 'serving' });
  if (claim.wanted === 'removed') return giveUp(e, tenure, claim);

  const { installed } = e.memory.done;
  if (installed !== undefined && e.local.kind === 'unknown') return IDLE;
  if (installed !== undefined) {
    // After a reboot, the earlier boot's tenure carries over, unless it had already ended.
    const before = source.how === 'rebooted' && e.tenure !== null && isLive(e.tenure) ? e.tenure : null;
    // After an ordinary reboot, the engine restarts the program and finishes any open transaction by itself. The
    // `arriving` phase is then skipped.
    const isUnbroken = source.marker !== null && !installed.fetched && before?.claim.stamp === stamp - 1;
    const phase = isPinned(claim) || (isUnbroken && before.phase === 'serving') ? 'serving' : 'arriving';
    return record(tenure, { phase, ran: before?.ran ?? false, ...(source.asleep && { asleep: true }) });
  }

  // After repeated failures, the claim is released to another member, if one may take it.
  const next = successorOf(e, claim);
  if (next !== null && failuresOf(e, 'install') + failuresOf(e, 'prepare') >= INSTALL_ATTEMPTS) {
    const openClaim = changed(e, claim, { home: null, next, avoid: avoiding(claim, e.me.member) });
    return record(tenure, { phase: 'releasing', claim: openClaim });
  }

  if (source.from !== e.me.member && e.memory.prepared !== release) return prepare(e, claim);
  const { copy, marker, how } = source;
  // The copy may be from before a migration. Stop the service first, so that neither that migration nor its build
  // continues on the copy.
  const local = known(e.local);
  const isInUse = local?.state === 'admitted' || local?.busy === true || local?.isMigrating === true;
  if (how === 'rebooted' && marker === null && isInUse && e.memory.done.left === undefined) return { kind: 'leave' };
  return { kind: 'install', request: { stamp, copy, marker, released: how === 'released', release } };
}

/**
 * Starts the program once its data is installed. Each release that may fit the data is tried once. If all fail, the
 * `serving` phase handles the failure.
 */
export function decideArriving(e: ServiceEvidence, tenure: Tenure, claim: Claim): ServiceDecision {
  const { asleep, ...awake } = tenure;
  if (e.memory.done.arrived === true) return record(awake, { phase: 'serving', claim, ran: true });
  const releases = releasesFor(e, claim);
  const untried = releases.find((release) => !e.memory.tried.includes(release));
  if (untried === undefined || claim.wanted !== 'running') return record(awake, { phase: 'serving', claim });
  // Only a start shows which of two releases fits the data.
  if (asleep && releases.length === 1 && !hasAwakeClient(e, claim)) {
    // It is still admitted if a reboot has interrupted its leave.
    if (known(e.local)?.state === 'admitted') return { kind: 'leave' };
    return sendIfNeeded(e, claim) ?? { ...arrive(e, claim, untried), asleep };
  }
  if (awaitedServers(e, claim).length === 0) return sendIfNeeded(e, claim) ?? arrive(e, claim, untried);
  // A long wait goes on in the `serving` phase, in which the service can go back, and an operator can act on it.
  const isLong = isOverdue(e) || isStranded(e, claim);
  return sendIfNeeded(e, claim) ?? (isLong ? record(awake, { phase: 'serving', claim }) : IDLE);
}

/** The releases to try. The one that may have written the data last comes first, so that code and schema match. */
export function releasesFor(e: ServiceEvidence, claim: Claim): readonly Digest[] {
  return [...new Set([known(e.mark)?.release ?? claim.release, claim.release])];
}

/**
 * The action that starts the program. Only the first start of a planned move gets a short deadline, because the service
 * can still go back. Any other start is its last resort, and gets the long deadline.
 */
export function arrive(e: ServiceEvidence, claim: Claim, release: Digest): ServiceAction & { kind: 'arrive' } {
  const plannedMs = claim.startMs === undefined ? UNKNOWN_START_MS : Math.max(LEAST_START_MS, 2 * claim.startMs);
  const isMove = claim.source?.how === 'released' && claim.source.from !== e.me.member && !claim.settled;
  const canGoBack = isMove && claim.attempts <= 1 && failuresOf(e, 'arrive') === 0;
  const withinMs = canGoBack ? plannedMs : FAILOVER_START_MS;
  const past = { dataUntilMs: dataUntilMs(claim), ...(claim.source?.jobs && { jobs: claim.source.jobs }) };
  return { kind: 'arrive', stamp: claim.stamp, release, withinMs, ...past };
}

/**
 * The action that starts copying to the bucket. Returns `null` if copying already runs. It also returns `null` during
 * the backoff after a failure, so that a broken copier does not keep the program from serving.
 */
export function sendIfNeeded(e: ServiceEvidence, { stamp, source, release }: Claim): ServiceAction | null {
  const isSent = e.sending?.stamp === stamp && e.memory.sent === release;
  if (isSent || e.resting.includes('send')) return null;
  return { kind: 'send', stamp, source: source?.copy ?? null, release };
}

/**
 * The member that gets a service that cannot start here: the home that released it, or else the best member. In a set,
 * the leader chooses for all.
 */
export function successorOf(e: ServiceEvidence, claim: Claim): string | null {
  const { source } = claim;
  const leader = ledBy(e, claim);
  if (leader !== null) return followsTo(e, claim, leader);
  if (source === null || source.how === 'rebooted' || claim.attempts >= TAKES_LIMIT) return null;
  if (!e.isBucketQuick) return null;
  if (source.how === 'released' && mayReturn(e, claim, source.from)) return source.from;
  return choose(claim, e.peers, e.claims)[0] ?? null;
}

/** Whether a service may go back to a former home. It may even if that member is being drained. */
export function mayReturn(e: ServiceEvidence, claim: Claim, name: string): boolean {
  const former = peerOf(e, name);
  const isAvailable = former !== undefined && former.member.wanted !== 'left' && former.silentMs < FRESH_BEAT_MS;
  return isAvailable && name !== e.me.member && !claim.avoid.includes(name);
}

/** Releases the claim of a service that has left the region. The claim gets no source, so no member takes it. */
export function giveUp(e: ServiceEvidence, tenure: Tenure, claim: Claim): ServiceAction {
  const openClaim = changed(e, unpinned(claim), { home: null, next: null, source: null, wanted: 'removed' });
  return record(tenure, { phase: 'releasing', claim: openClaim });
}

export const avoiding = (claim: Claim, member: string): readonly string[] =>
  [...new Set([...claim.avoid, member])].slice(-64);

/** Sets the claim's release. A new release drops what only describes the old one, such as its aborted rollout. */
export function withRelease(claim: Claim, release: Digest): Claim {
  const { startMs: _startMs, rollout: _rollout, ...rest } = claim;
  return release === claim.release ? claim : { ...rest, release, avoid: [] };
}
