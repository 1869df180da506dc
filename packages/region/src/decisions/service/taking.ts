// Decides when a member takes a service's claim, and from which copy of the data it starts.

import { type Claim, isPinned, LOSSES_KEPT, type Source } from '../../model/claim.ts';
import { type Copy, isSameRun, type Run } from '../../model/field-schemas.ts';
import type { RestrictedStep } from '../../ports/restrictions.ts';
import type { EndProof } from '../../ports/roster.ts';
import { choose } from '../choose.ts';
import { isHeld, siblingsOf } from '../sets.ts';
import { IDLE, type ServiceAction, type ServiceDecision, troubled, writeClaim } from './action.ts';
import { copyOn, known, peerOf, type ServiceEvidence } from './evidence.ts';
import { ownJobs, survivingJobs } from './jobs.ts';
import { abandonPin, isAccountedFor } from './pinned.ts';
import { abandonRollout } from './rollout.ts';
import { wantedHere } from './serving.ts';
import { asleepHere, asleepOnLastHome } from './sleep.ts';
import { ledBy, prepare } from './together.ts';

/**
 * How long a released claim must have been open before its old home may take it back, and before any member may take
 * it. These times only choose who tries (R9).
 */
export const TAKE_BACK_MS = 2_000;
export const TAKE_OPEN_MS = 30_000;
/**
 * An upload that the object store had accepted appears within this time of the end proof, so a taker waits this long.
 * Members without a copy wait twice as long.
 */
export const LATE_UPLOAD_MS = 5_000;
/** If the bucket has no copy at all, it is checked once more after this time, in case the first copy arrived late. */
export const LAST_UPLOAD_MS = 60_000;
export const ARRIVALS_AT_ONCE = 4;
/**
 * How long a home must be silent before a member tries to take its service: four missed beats. This time only chooses
 * when to try, and the database decides who writes (R9).
 */
export const TAKE_SILENT_MS = 20_000;
/**
 * A static site needs its home only for deployments and certificates, and leaves its earlier releases there. So unless
 * an operator asks for it, a home has this long to come back.
 */
export const TAKE_SITE_MS = 300_000;

/**
 * Decides whether this member takes the claim, and returns `null` if taking is out of the question. A home loses its
 * claim only by its release, an end proof, its own reboot, or by silence where the operator allows that (R2, R4).
 */
export function decideTaking(e: ServiceEvidence, claim: Claim): ServiceDecision | null {
  const { home } = claim;
  if (home?.member !== e.me.member && hasNamesake(e)) return null;
  if (home?.member === e.me.member) return takeAfterReboot(e, claim, home);
  if (e.isSetUnknown === true) return IDLE;
  if (home === null) return takeOpen(e, claim);
  if (ledBy(e, claim) === null ? isHeld(claim, e.claims) : claim.wanted === 'held') return null;
  if (e.proof !== null && isSameRun(e.proof.run, home)) return takeOver(e, claim, home, e.proof);
  return mayTakeFromSilent(e, claim) ? takeOver(e, claim, home, null) : null;
}

/**
 * Whether the service may be taken from a silent home without an end proof. That home may still be running, so it keeps
 * a service that it is migrating, that has never been admitted in the region, or whose set has to stay with it.
 */
export function mayTakeFromSilent(e: ServiceEvidence, claim: Claim): boolean {
  const { homeMissedForMs = 0, isAskedFor = false } = e;
  const { needs, wanted } = claim;
  if (isPinned(claim) || (!claim.settled && claim.source === null) || siblingsOf(claim, e.claims).length > 0)
    return false;
  if (needs.isSite && isAskedFor) return wanted !== 'removed' && homeMissedForMs >= TAKE_SILENT_MS;
  const afterMs = needs.failsOverOnSilence ? TAKE_SILENT_MS : needs.isSite ? TAKE_SITE_MS : Number.POSITIVE_INFINITY;
  return wanted === 'running' && homeMissedForMs >= afterMs;
}

/**
 * Which check of the region's restrictions an action needs (R11), or `null` for none. Following closely is checked like
 * a take. Otherwise a home would stop its program for a member that then may not take the service.
 */
export function restrictedStepOf(action: ServiceAction, before: Claim | null): RestrictedStep | null {
  if (action.kind === 'serve-site') return 'take';
  if (action.kind === 'follow') return action.pace === 'close' ? 'take' : null;
  if (action.kind !== 'write-claim' || action.claim.stamp === before?.stamp) return null;
  const { source, home } = action.claim;
  if (source === null) return null;
  return source.from === home?.member ? 'keep' : 'take';
}

/**
 * Whether this machine has a service of the same name that is not the region's. That service may have been created
 * after the package was prepared. Its data must be kept, so this machine does not take the claim.
 */
export function hasNamesake(e: ServiceEvidence): boolean {
  const local = known(e.local);
  return local?.wanted === 'removed' && local.admitted !== null;
}

function takeOpen(e: ServiceEvidence, claim: Claim): ServiceDecision {
  const me = e.me.member;
  const leader = ledBy(e, claim);
  if (leader !== null) return isSameRun(leader.home, e.me) ? take(e, claim, {}) : IDLE;
  const isFormerHome = claim.source?.from === me;
  const mayTakeBack = isFormerHome && e.claimKnownForMs >= (claim.avoid.includes(me) ? TAKE_OPEN_MS : TAKE_BACK_MS);
  if (claim.next === me || mayTakeBack) return take(e, claim, {});
  if (e.claimKnownForMs < TAKE_OPEN_MS) return IDLE;
  const takers = possibleTakers(e, claim);
  if (takers.length === 0) return unplaced(claim);
  if (!takers.includes(me) || isFull(e)) return IDLE;
  return prepareIfNeeded(e, claim) ?? take(e, claim, {});
}

/**
 * Takes the claim of a home that has ended or is silent. If `proof` is `null`, the home is only silent, and the arrival
 * fences it in the database, if there is one.
 */
function takeOver(e: ServiceEvidence, claim: Claim, home: Run, proof: EndProof | null): ServiceDecision {
  const me = e.me.member;
  // Only the leader's new home takes the others of a set. It takes them even if it is full, since the leader waits.
  const leader = ledBy(e, claim);
  if (leader !== null && !isSameRun(leader.home, e.me)) return IDLE;
  const takers = leader === null ? possibleTakers(e, claim) : [me];
  if (takers.length === 0) return unplaced(claim);
  if (!takers.includes(me) || (leader === null && isFull(e))) return IDLE;

  const warm = takers.filter((name) => ['warm', 'ready'].includes(copyOn(e, name, claim)?.state ?? ''));
  const isFirst = e.isAskedFor === true || (warm.length > 0 ? warm.includes(me) : takers[0] === me);
  const preparation = prepareIfNeeded(e, claim);
  if (preparation !== null) return preparation;
  const quietMs = proof === null ? (e.homeMissedForMs ?? 0) - TAKE_SILENT_MS : proof.knownForMs - LATE_UPLOAD_MS;
  if (quietMs < (isFirst ? 0 : LATE_UPLOAD_MS)) return IDLE;
  if (proof === null) return takeFromSilent(e, claim, home);

  const { survey } = e.memory.done;
  const look = { kind: 'survey', stamp: claim.stamp, own: false, isLast: proof.knownForMs >= LAST_UPLOAD_MS } as const;
  if (survey?.stamp !== claim.stamp) return look;
  const copy = copyToTake(claim, survey.newest);
  if (copy === null) return look.isLast && !survey.isLast ? look : withoutCopy(home);

  // The machine that released that copy may still have the data, and then needs to fetch nothing.
  const marker =
    survey.newest === null && !isPinned(claim) && claim.source?.how === 'released' ? claim.source.marker : null;
  const source = { how: 'ended', from: home.member, copy, marker, proof: home, ...asleepOnLastHome(e, claim) } as const;
  const losses = withLoss(e, claim, copy, proof.seenMs);
  const jobs = survivingJobs(e, claim, losses.find(({ stamp }) => stamp === claim.stamp)?.fromMs ?? copy.untilMs);
  return take(e, abandonRollout(abandonPin(claim)), { source: { ...source, ...jobs, atMs: e.wallMs }, losses });
}

/**
 * Takes the claim of a silent home. Its service uploads no data, so the bucket is not surveyed. A survey would be
 * remembered for the whole stamp, although the home may come back and deploy a release with more stores (R5).
 */
function takeFromSilent(e: ServiceEvidence, claim: Claim, home: Run): ServiceAction {
  const copy: Copy = { stamp: claim.stamp, positions: {}, untilMs: e.wallMs };
  const source = { how: 'fenced', from: home.member, copy, marker: null, proof: null } as const;
  const past = { ...survivingJobs(e, claim, e.wallMs), ...asleepOnLastHome(e, claim) };
  return take(e, abandonRollout(claim), { source: { ...source, ...past, atMs: e.wallMs } });
}

/**
 * Takes back the claim of this machine's earlier boot, whose end the new boot proves. The local data is used if it
 * belongs to the claim and is not behind the bucket (R7).
 */
function takeAfterReboot(e: ServiceEvidence, claim: Claim, home: Run): ServiceDecision {
  const wanted = e.tenure?.claim.stamp === claim.stamp ? wantedHere(e, e.tenure, claim) : claim.wanted;
  const bare: Source = { how: 'rebooted', from: home.member, copy: null, marker: null, proof: null, atMs: e.wallMs };
  // Check this before preparing anything, because preparing would recreate the engine's record of the service.
  if (wanted === 'removed') return take(e, claim, { source: bare, wanted });
  // A package that cannot be prepared must not keep the operator from deploying a better one.
  const preparation = e.mark.kind === 'seen' || e.resting.includes('prepare') ? null : prepareIfNeeded(e, claim);
  if (preparation !== null) return preparation;
  if (e.mark.kind === 'unknown') return troubled('arrival-failed', `Its data cannot be read: ${e.mark.because}.`);

  const mark = known(e.mark);
  const isSource = mark !== null && mark.marker !== null && mark.marker === claim.source?.marker;
  const own = mark !== null && (mark.stamp === claim.stamp || isSource);
  const { survey } = e.memory.done;
  const look = { kind: 'survey', stamp: claim.stamp, own, isLast: e.claimKnownForMs >= LAST_UPLOAD_MS } as const;
  if (survey?.stamp !== claim.stamp) return look;
  const copy = copyToTake(claim, survey.newest);
  const asleep = asleepHere(e, claim);
  const source = { ...bare, copy, ...asleep, ...(asleep.asleep && ownJobs(e, claim)) };
  if (isPinned(claim) && e.local.kind === 'unknown') return IDLE;

  if (own && (survey.reaches || claim.pinned === null) && isAccountedFor(e, claim)) {
    // Keep an existing marker, because an earlier take that names it may still land.
    if (mark.marker === null) return { kind: 'write-mark', mark: { ...mark, marker: e.freshId } };
    return take(e, claim, { source: { ...source, marker: mark.marker }, wanted });
  }
  if (copy === null) return look.isLast && !survey.isLast ? look : withoutCopy(home);
  return take(e, abandonPin({ ...claim, wanted }), { source, losses: withLoss(e, claim, copy, e.wallMs) });
}

/** The copy to start from. A pinned copy wins, because any newer one may be half migrated (R10). */
const copyToTake = ({ pinned, source }: Claim, newest: Copy | null): Copy | null =>
  pinned === undefined ? (newest ?? source?.copy ?? null) : pinned;

function take(e: ServiceEvidence, claim: Claim, changes: Partial<Claim>): ServiceAction {
  const { stamp, attempts } = claim;
  return writeClaim(e, claim, {
    home: e.me,
    stamp: stamp + 1,
    next: null,
    settled: false,
    attempts: attempts + 1,
    ...changes,
  });
}

/** A machine prepares the release first, so that it claims only a service that it can start. */
const prepareIfNeeded = (e: ServiceEvidence, claim: Claim): ServiceAction | null =>
  e.memory.prepared === claim.release ? null : prepare(e, claim);

/**
 * The members that may take the service, best first. If there are none, those on which the program once failed count
 * too.
 */
function possibleTakers(e: ServiceEvidence, claim: Claim): readonly string[] {
  const takers = choose(claim, e.peers, e.claims);
  return takers.length > 0 ? takers : choose({ ...claim, avoid: [] }, e.peers, e.claims);
}

/** Whether this machine has reached its limit of arrivals. Failed ones do not count, so they block no others. */
function isFull(e: ServiceEvidence): boolean {
  const hosted = peerOf(e, e.me.member)?.beat?.services ?? [];
  const isFailing = (name: string): boolean =>
    hosted.some(({ service, state }) => service === name && state === 'failing');
  const arriving = e.claims.filter((one) => isSameRun(one.home, e.me) && !one.settled && !isFailing(one.service));
  return arriving.length >= ARRIVALS_AT_ONCE;
}

/**
 * Adds the period whose writes may be lost to the claim's losses (R8). The period starts at the copy's last change, or
 * later if the home's last beat shows that nothing was written since.
 */
function withLoss(e: ServiceEvidence, claim: Claim, copy: Copy, untilMs: number): Claim['losses'] {
  if (claim.home === null || Object.keys(copy.positions).length === 0) return claim.losses;
  const { member: machine } = claim.home;
  const hosted = peerOf(e, machine)?.beat?.services.find(({ service }) => service === claim.service);
  const report = hosted?.stamp === copy.stamp && hosted.sending?.whole === true ? hosted.sending : null;
  const isCovered = Object.entries(report?.positions ?? {}).every(([store, at]) => at <= (copy.positions[store] ?? -1));
  const fromMs = Math.max(copy.untilMs, isCovered ? (report?.untilMs ?? 0) : 0);
  const loss = { machine, stamp: claim.stamp, fromMs, untilMs: Math.max(fromMs, untilMs) };
  return [...claim.losses, loss].slice(-LOSSES_KEPT);
}

const unplaced = ({ service }: Claim): ServiceDecision =>
  troubled('service-unplaced', `No machine of the region can take ${service}.`);

const withoutCopy = ({ member }: Run): ServiceDecision =>
  troubled('copy-missing', `${member} ended before its first copy was whole, so only its own disk has the data.`);
