// Builds the operator's view of a region's machines and services from their beats and claims.

import type { Beat, Hosted, Sending } from '../model/beat.ts';
import { type Claim, isServedEverywhere } from '../model/claim.ts';
import type { RegionMachineView, RegionServiceView } from '../model/view.ts';
import type { SeenMember } from '../ports/roster.ts';
import { choose, whyNowhere } from './choose.ts';
import { requestedMoveOf } from './planned-moves.ts';
import { possibleLossOf, worstLoss } from './possible-loss.ts';
import { FRESH_BEAT_MS, freeBytes, isAlive } from './room.ts';
import { whyRolloutEnded } from './service/rollout.ts';
import { isHeld, leaderOf, serversOf, setOf, siblingsOf, whyHeld } from './sets.ts';
import { endOf, type KnownEnd } from './silence.ts';

export interface ViewFacts {
  readonly peers: readonly SeenMember[];
  readonly claims: readonly Claim[];
  readonly ends: readonly KnownEnd[];
  /** The members whose beats could not be read recently. Their silence may be this machine's fault. */
  readonly unread: ReadonlySet<string>;
  /** Whether each silent member's router answers. */
  readonly routerAnswers: ReadonlyMap<string, boolean>;
  /** The stamps that each live router just reported, or `null` for one that did not answer. */
  readonly routerStamps?: ReadonlyMap<string, Readonly<Record<string, number>> | null>;
}

export function machineState(peer: SeenMember, unread: ReadonlySet<string>): RegionMachineView['state'] {
  if (peer.ended === true) return 'ended';
  if (peer.beat !== null && peer.silentMs < FRESH_BEAT_MS) return 'alive';
  if (unread.has(peer.member.name)) return 'unknown';
  return peer.beat === null ? 'joined' : 'silent';
}

export function machineView(peer: SeenMember, facts: ViewFacts): RegionMachineView {
  const { member, beat } = peer;
  const state = machineState(peer, facts.unread);
  const end = state === 'alive' ? undefined : endOf(facts.ends, member.name, member.run)?.record;
  const memoryBytes = beat?.offer.memoryBytes ?? null;
  return {
    name: member.name,
    address: member.address,
    wanted: member.wanted,
    state,
    silentForMs: Math.round(peer.silentMs),
    routerAnswers: state === 'silent' ? (facts.routerAnswers.get(member.name) ?? null) : null,
    end: end === undefined ? null : { asked: end.asked, ended: end.ended },
    updating: beat?.offer.updating ?? false,
    ...(beat === null ? {} : { format: Math.max(1, ...beat.formats) }),
    services: facts.claims
      .filter(({ home, wanted }) => home?.member === member.name && wanted !== 'removed')
      .map(({ service }) => service)
      .sort(),
    memoryBytes,
    freePercent: memoryBytes ? Math.round((100 * freeBytes(peer, facts.claims)) / memoryBytes) : null,
    ...(beat?.offer.measured && { measured: beat.offer.measured }),
    kept: beat?.kept ?? [],
  };
}

const hostedIn = (beat: Beat | null | undefined, { service, stamp }: Claim): Hosted | undefined =>
  beat?.services.find((one) => one.service === service && one.stamp === stamp);

export function serviceView(claim: Claim, facts: ViewFacts): RegionServiceView {
  const { service, stamp, source } = claim;
  const peerOf = (name?: string): SeenMember | undefined => facts.peers.find(({ member }) => member.name === name);
  const home = peerOf(claim.home?.member);
  const beat = home?.beat?.run === claim.home?.run ? home?.beat : undefined;
  const hosted = hostedIn(beat, claim);
  const sending = hosted?.sending ?? null;
  const state =
    home !== undefined && isAlive(home) && hosted !== undefined ? hosted.state : homelessState(claim, facts);
  const cut = peerOf(source?.from)?.beat?.cuts.find((one) => one.service === service && one.stamp === stamp - 1);
  const routersBehind =
    facts.routerStamps === undefined
      ? null
      : [...facts.routerStamps].filter(([, stamps]) => (stamps?.[service] ?? 0) < stamp).map(([name]) => name);

  const [leader, siblings] = [leaderOf(claim, facts.claims), siblingsOf(claim, facts.claims)];
  const requested = requestedMoveOf(leader, facts.peers)?.to ?? null;
  // Both times come from the home's clock, so clock skew has no effect.
  const agoMs = (atMs: number): number => Math.max(0, Math.round((beat?.atMs ?? 0) - atMs + (home?.silentMs ?? 0)));
  const untilMs = sending?.untilMs ?? null;
  const storesInServer = storesInServerOf(claim, sending);
  const endedRollout = whyRolloutEnded(claim);
  const data = [claim, ...serversOf(claim, facts.claims)];
  const possibleLoss = worstLoss(data.map((one) => possibleLossOf(one, hostedIn(beat, one)?.sending ?? null)));
  return {
    service,
    stamp,
    home: claim.home?.member ?? null,
    next: claim.next,
    ...(requested !== null && { requested }),
    wanted: claim.wanted,
    state,
    ...(state === hosted?.state && hosted.asleep && { asleep: true }),
    settled: claim.settled,
    ...(siblings.length > 0 && { movesWith: siblings.map((sibling) => sibling.service) }),
    ...(endedRollout !== null && { endedRollout }),
    stays: whyItStays(leader, state, home, facts),
    copiedAgoMs: untilMs === null ? null : agoMs(untilMs),
    ...(untilMs !== null && storesInServer !== 'all' && { copyOverdueMs: agoMs(sending?.dueMs ?? untilMs) }),
    ...(storesInServer !== null && { storesInServer }),
    ...(claim.needs.storeIn !== undefined && { storeIn: claim.needs.storeIn }),
    ...(sending?.byKind && {
      copiedByKind: {
        databasesAgoMs: agoMs(sending.byKind.databasesUntilMs),
        filesAgoMs: agoMs(sending.byKind.filesUntilMs),
      },
    }),
    ...(possibleLoss && { possibleLoss }),
    firstCopy: sending?.whole === false ? { percent: sending.percent } : null,
    copyProblem: copyProblemOf(claim, sending?.problem ?? null),
    copies: facts.peers.filter(isAlive).flatMap((peer) => {
      const copy = peer.beat?.copies.find((one) => one.service === service && one.stamp === stamp);
      return copy === undefined ? [] : [{ machine: peer.member.name, state: copy.state, problem: copy.problem }];
    }),
    ...(claim.needs.isSite && { site: siteView(claim, state, facts.peers) }),
    came: source && {
      how: source.how,
      from: source.from,
      atMs: source.atMs,
      copiedUntilMs: source.copy?.untilMs ?? null,
    },
    cut: cut === undefined ? null : { cutMs: cut.cutMs, held: cut.held, failed: cut.failed },
    arrival: hosted?.arrival ?? null,
    losses: claim.losses.map((loss) => {
      const kept = peerOf(loss.machine)?.beat?.kept.find((one) => one.service === service && one.stamp === loss.stamp);
      const lastWriteMs = kept?.lastWriteMs ?? null;
      return lastWriteMs === null
        ? { ...loss, exact: false }
        : { ...loss, untilMs: Math.max(loss.fromMs, lastWriteMs), exact: true };
    }),
    routersBehind,
    moved:
      (state === 'serving' || state === 'down') &&
      claim.settled &&
      siblings.every((sibling) => sibling.settled && sibling.home?.member === claim.home?.member) &&
      sending?.whole !== false &&
      routersBehind?.length === 0,
  };
}

/**
 * Whether all or some of the service's stores are in a database server. A complete copy has a position for each store
 * that it contains. If it has no positions, all stores must be in the server.
 */
function storesInServerOf({ needs }: Claim, sending: Sending | null): 'all' | 'some' | null {
  if (needs.hasServer !== true || sending === null) return null;
  return sending.whole && Object.keys(sending.positions).length === 0 ? 'all' : 'some';
}

function siteView(
  claim: Claim,
  state: RegionServiceView['state'],
  peers: readonly SeenMember[],
): NonNullable<RegionServiceView['site']> {
  const { service, release, home } = claim;
  const members = (isServedEverywhere(claim) ? peers : [])
    .filter(({ member, ended }) => member.wanted !== 'left' && ended !== true)
    .map((peer) => {
      const machine = peer.member.name;
      if (!isAlive(peer)) return { machine, isServed: false, problem: 'It does not answer.' };
      if (machine === home?.member) return { machine, isServed: state === 'serving', problem: null };
      const copy = peer.beat?.sites?.find((one) => one.service === service && one.release === release);
      return { machine, isServed: copy?.isServed === true, problem: copy?.problem ?? null };
    });
  return {
    servedBy: members.flatMap(({ machine, isServed }) => (isServed ? machine : [])),
    behind: members.flatMap(({ isServed, ...why }) => (isServed ? [] : why)),
  };
}

function homelessState(claim: Claim, { peers, claims, ends, unread }: ViewFacts): RegionServiceView['state'] {
  const { home } = claim;
  const hasNoHome = home === null || Boolean(endOf(ends, home.member, home.run)?.record.ended);
  // A member that has rebooted takes its own claims back.
  const isBack = peers.some((peer) => peer.member.name === (home?.member ?? claim.source?.from) && isAlive(peer));
  const leader = leaderOf(claim, claims);
  const isLeaderPlaced = leader.home !== null && leader.home.member !== home?.member;
  const hasNoTaker = (): boolean =>
    !isLeaderPlaced && whyNowhere({ ...leader, avoid: [] }, null, peers, claims) !== null;
  const isUnplaced = hasNoHome && !isBack && unread.size === 0 && hasNoTaker();
  if (!isHeld(claim, claims) && isUnplaced) return 'unplaced';
  return home === null ? 'open' : 'unknown';
}

/** Why a service that should move, or that has no home, is not moving. `null` if nothing is known to block it. */
function whyItStays(
  claim: Claim,
  state: RegionServiceView['state'],
  home: SeenMember | undefined,
  { peers, claims }: ViewFacts,
): string | null {
  if (state === 'unplaced') return whyNowhere(claim, null, peers, claims);
  const request = requestedMoveOf(claim, peers);
  if (home === undefined || (request === undefined && home.member.wanted !== 'draining')) return null;
  if (claim.home?.member !== home.member.name) return null;
  const held = whyHeld(claim, claims);
  if (held !== null) return held;
  if (!isAlive(home) && home.ended !== true) return `${home.member.name} does not answer`;
  if (home.beat?.offer.updating === true) return `${home.member.name} is being updated`;
  if (claim.next === null) return whyNowhere(claim, request?.to ?? null, peers, claims);

  const problems = (request?.to ? [request.to] : choose(claim, peers, claims)).map((name) => {
    const copies = peers.find(({ member }) => member.name === name)?.beat?.copies;
    const set = setOf(claim, claims).map(({ service }) => service);
    const copy = copies?.find(({ service, state: its }) => set.includes(service) && its === 'unable');
    return copy ? `${name} cannot prepare ${set.length > 1 ? copy.service : 'it'}: ${copy.problem}` : null;
  });
  return problems.includes(null) ? null : problems.join('; ') || null;
}

/**
 * Adds the effect of a pin to the copy's problem. A stalled copy keeps the pin in place, so the operator must see both.
 */
function copyProblemOf({ pinned }: Claim, problem: string | null): string | null {
  if (pinned === undefined) return problem;
  const effect =
    pinned === null
      ? 'until its first copy is complete, it cannot fail over'
      : 'until its migration is over and copied, a failover goes back to before it';
  return problem === null ? effect : `${problem}; ${effect}`;
}
