// Decides how the services of a set wait for each other. Each keeps its own claim, so R1 to R11 do not rest on this.

import { type Refusal, refusal } from '@idunn/kernel';
import { type Claim, isPinned } from '../../model/claim.ts';
import { isSameRun, type Needs } from '../../model/field-schemas.ts';
import { isAlive } from '../room.ts';
import { clientsOf, leaderOf, serversOf } from '../sets.ts';
import type { ServiceAction } from './action.ts';
import { failuresOf, isUp, known, peerOf, type ServiceEvidence } from './evidence.ts';
import { liveTenure } from './may-run.ts';

/** How long a service that has moved waits for a server that its old home has not begun to stop. */
export const STRAGGLER_MS = 30_000;
export const INSTALL_ATTEMPTS = 3;
/** Refused takes are repeated quickly, so this many last about ten seconds. */
const TAKE_ATTEMPTS = 20;

/** Another service of the set, with what this machine knows of it. */
export interface Sibling {
  readonly claim: Claim;
  readonly e: ServiceEvidence;
}

export const siblingsIn = ({ siblings = [] }: ServiceEvidence): readonly Sibling[] =>
  siblings.flatMap((e) => (e.claim.kind === 'seen' ? { claim: e.claim.value, e } : []));

export const isHere = (e: ServiceEvidence, { home }: Claim): boolean => home?.member === e.me.member;

/** The claim that this one follows, or `null` if the service leads or is alone. */
export function ledBy(e: ServiceEvidence, claim: Claim): Claim | null {
  const leader = leaderOf(claim, e.claims);
  return leader === claim ? null : leader;
}

/** The other member to which a leader is going, or has gone. */
export function destinationOf(e: ServiceEvidence, leader: Claim): string | null {
  const to = isHere(e, leader) ? leader.next : (leader.home?.member ?? leader.next);
  return to === e.me.member ? null : to;
}

/** The member to which a follower may go now. Its leader has left for it, and so have its clients. */
export function followsTo(e: ServiceEvidence, claim: Claim, leader: Claim): string | null {
  if (claim.wanted === 'held' || [leader, ...clientsOf(claim, e.claims)].some((one) => isHere(e, one))) return null;
  const peer = peerOf(e, destinationOf(e, leader));
  return peer !== undefined && isAlive(peer) ? peer.member.name : null;
}

/** The servers that must run here before the service starts. Nothing waits for one that an operator has stopped. */
export function awaitedServers(e: ServiceEvidence, claim: Claim): readonly string[] {
  if (e.isSetUnknown === true) {
    // A wake needs no bucket. The daemon orders it only after it has woken the servers that sleep here.
    const isWake = e.claim.kind === 'unknown' && known(e.local)?.hasArrivedAsleep === true;
    return isWake ? [] : (claim.needs.beside ?? []);
  }
  const isReady = ({ claim: server, e: its }: Sibling): boolean =>
    liveTenure(its)?.phase === 'serving' &&
    isUp(known(its.local)) &&
    // A server that is still bound for another member may be about to stop.
    (server.next === null || server.next === claim.next);
  const up = siblingsIn(e).flatMap((sibling) => (isReady(sibling) ? sibling.claim.service : []));
  const wanted = serversOf(claim, e.claims).flatMap((server) => (server.wanted === 'down' ? [] : server.service));
  return wanted.filter((server) => !up.includes(server));
}

/** Whether a service of the set has failed to come to this machine, or to start on it. */
export function isStuck({ claim, e }: Sibling): boolean {
  if (isSameRun(claim.home, e.me) && (claim.settled || known(e.local)?.state === 'admitted')) return false;
  const refusals = failuresOf(e, 'prepare') + failuresOf(e, 'install') + failuresOf(e, 'follow');
  const hasFailed = claim.wanted === 'running' && failuresOf(e, 'arrive') > 0;
  return hasFailed || refusals >= INSTALL_ATTEMPTS || failuresOf(e, 'write-claim') >= TAKE_ATTEMPTS;
}

/** Whether a leader that waits for its servers should give up this machine, so that the whole set goes back. */
export function isStranded(e: ServiceEvidence, claim: Claim): boolean {
  const former = peerOf(e, claim.source?.how === 'released' ? claim.source.from : null);
  const hosted =
    former !== undefined && former.member.name !== e.me.member && isAlive(former) ? (former.beat?.services ?? []) : [];
  const staysBehind = (server: string): boolean =>
    hosted.some(({ service, state }) => service === server && state !== 'leaving');
  const awaited = awaitedServers(e, claim);
  return awaited.length > 0 && (siblingsIn(e).some(isStuck) || (isOverdue(e) && awaited.some(staysBehind)));
}

export const isOverdue = (e: ServiceEvidence): boolean => e.isSetUnknown !== true && e.claimKnownForMs >= STRAGGLER_MS;

/** Whether no deployment, migration or installation is under way for a service of the set. */
function isIdle({ claim, e }: Sibling): boolean {
  const local = known(e.local);
  return local?.busy !== true && local?.isMigrating !== true && !isPinned(claim) && liveTenure(e)?.phase === 'serving';
}

/** Whether no deployment, migration or arrival keeps a service of the set from leaving with its leader. */
export const isAtRest = (sibling: Sibling): boolean => isIdle(sibling) && sibling.claim.settled;

/** Whether a service of the set should run here, and has not started yet. */
export const isUnstarted = (sibling: Sibling): boolean =>
  isIdle(sibling) && sibling.claim.wanted === 'running' && !isUp(known(sibling.e.local));

/** A service's plan may need the bindings and secrets of its servers, so their packages are installed first. */
export function prepare(e: ServiceEvidence, claim: Claim): ServiceAction {
  const servers = serversOf(claim, e.claims)
    .filter((server) => !isHere(e, server))
    .map(({ service, release }) => ({ service, release }));
  return { kind: 'prepare', release: claim.release, ...(servers.length > 0 && { servers }) };
}

/**
 * The server that has the service's store, if it runs here. It is flushed before the claim names a new release.
 * Otherwise a failover could start that release on a copy from before its migration (R10).
 */
export const serverToFlush = (e: ServiceEvidence, { storeIn }: Needs): string | null =>
  e.claims.find(({ service, home }) => service === storeIn && isSameRun(home, e.me))?.service ?? null;

/** A flush would only time out during the server's first copy. */
export const mayFlush = (e: ServiceEvidence, server: string): boolean =>
  !e.resting.includes('flush-server') &&
  !siblingsIn(e).some((sibling) => sibling.claim.service === server && sibling.e.sending?.whole === false);

/**
 * Refuses a release that would tie its service to one on another member. It also refuses a migration while its server
 * is away, because only the server's home can flush it (R10).
 */
export function whyApart(e: ServiceEvidence, service: string, next: Needs, migrates: boolean): Refusal | null {
  const own = e.claims.find((claim) => claim.service === service && claim.wanted !== 'removed');
  const names = (next.beside ?? []).filter(
    (name) => (migrates && name === next.storeIn) || !own?.needs.beside?.includes(name),
  );
  const isTied = (other: Claim): boolean =>
    names.includes(other.service) ||
    (other.needs.beside ?? []).some((name) => names.includes(name) || (own === undefined && name === service));
  const away = e.claims.find(
    (other) => other !== own && other.wanted !== 'removed' && isTied(other) && !isHere(e, other),
  );
  if (away === undefined) return null;
  const where = away.home === null ? 'between two machines' : `on ${away.home.member}`;
  const remedy = `Run idunn move ${away.service} ${e.me.member}, and deploy again.`;
  return refusal('service-elsewhere', `${service} must share a machine with ${away.service}, which is ${where}.`, {
    remedy,
  });
}
