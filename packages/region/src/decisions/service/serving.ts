import { canonicalJson } from '@idunn/kernel';
import { type Claim, isPinned, needsAt, tightenedNeeds } from '../../model/claim.ts';
import type { Tenure } from '../../model/tenure.ts';
import { IDLE, record, type ServiceAction, type ServiceDecision, troubled, writeClaim } from './action.ts';
import { arrive, giveUp, releasesFor, sendIfNeeded, successorOf, withRelease } from './arriving.ts';
import { failuresOf, isChanging, isUp, known, type ServiceEvidence } from './evidence.ts';
import { mayLeave, mayRelease, nameNext } from './next.ts';
import { decidePinned, withSchemas } from './pinned.ts';
import { decideRollout, withoutFinishedRollout } from './rollout.ts';
import { asleepHere } from './sleep.ts';
import { awaitedServers, isStranded, ledBy, mayFlush, serverToFlush } from './together.ts';
import { decideWaiting } from './waiting.ts';

/**
 * Decides the next step of a service's home. The home keeps the bucket's copy, the mark beside its data and the claim
 * in line with what runs. It leaves when the next home is ready.
 */
export function decideServing(e: ServiceEvidence, tenure: Tenure, claim: Claim): ServiceDecision {
  const local = known(e.local);
  const wanted = wantedHere(e, tenure, claim);
  if (wanted === 'removed') return giveUp(e, tenure, claim);
  const first = sendIfNeeded(e, claim) ?? decideRollout(e, claim);
  if (first !== null) return first;
  // The tenure's copy of the claim may be older than the pin in the bucket, so a local migration counts too.
  if (isPinned(claim) || local?.isMigrating === true) return decidePinned(e, claim, wanted);
  if (local?.rollout !== undefined) return reconcile(e, claim, wanted) ?? decideWaiting(e, claim);
  if (local?.isFrozen === true) return decideWaiting(e, claim);
  if (e.local.kind === 'unknown' || local?.busy === true) return IDLE;

  // Until the daemon has ordered the sleep, only the unfinished move makes the router hold requests.
  if (local?.hasArrivedAsleep === true && local.sleep === undefined) return IDLE;
  const isAdmitted = isUp(local);
  if (isAdmitted && !tenure.ran) return record(tenure, { claim, ran: true });
  if (!isAdmitted && wanted === 'running') return startAgain(e, tenure, claim);
  const correction = reconcile(e, claim, wanted);
  if (correction !== null) return correction;

  if (e.isSetUnknown === true) return IDLE;
  const next = e.claim.kind === 'seen' ? nameNext(e, claim) : null;
  if (next !== null) return writeClaim(e, claim, next);
  return mayLeave(e, claim) ? record(tenure, { phase: 'leaving', claim, ...asleepHere(e, claim) }) : IDLE;
}

/** What the operator wants. This machine's records decide it once the service has run or been stopped here. */
export function wantedHere(e: ServiceEvidence, tenure: Tenure, claim: Claim): Claim['wanted'] {
  const local = known(e.local);
  if (e.local.kind === 'unknown' || isChanging(local)) return claim.wanted;
  if (local?.state === 'admitted') return local.wanted;
  // Keep the service down here, because no other member may start a revoked build either (I13). Its data stays for the
  // next deployment.
  if (local?.wanted === 'running' && e.memory.revoked?.includes(claim.release)) return 'down';
  if (local?.wanted === 'running' && claim.halfMigrated === true) return 'down';

  if (tenure.ran) return local?.wanted ?? 'removed';
  const isStopped = local?.wanted === 'down' || local?.wanted === 'removed';
  if (isStopped && tenure.found !== undefined && local.wanted !== tenure.found) return local.wanted;
  // A first deployment that failed leaves no claim behind.
  if ((claim.source === null && !claim.settled) || claim.pinned === null) return 'removed';
  if (claim.wanted === 'down' || claim.wanted === 'removed') return claim.wanted;
  return local?.wanted === 'held' ? 'held' : 'running';
}

/** The program did not become ready. Hand it to another member if one may take it, and otherwise retry forever. */
function startAgain(e: ServiceEvidence, tenure: Tenure, claim: Claim): ServiceDecision {
  const failures = failuresOf(e, 'arrive');
  // The first wake is the real test of this home. If it fails, the move is not over after all.
  const isUntested = claim.settled && known(e.local)?.hasArrivedAsleep === true && e.claim.kind === 'seen';
  const isFollower = ledBy(e, claim) !== null;
  const hasFailed = failures > 0 || (!isFollower && isStranded(e, claim));
  if (isUntested && hasFailed && e.isBucketQuick) return writeClaim(e, claim, { settled: false });
  const mayGiveWay = (isFollower || (hasFailed && !claim.settled)) && successorOf(e, claim) !== null;
  if (mayGiveWay && mayRelease(e) && e.isSetUnknown !== true) return record(tenure, { phase: 'leaving', claim });
  const awaited = awaitedServers(e, claim);
  if (awaited.length > 0)
    return troubled('arrival-failed', `It starts once ${awaited.join(' and ')} can run on ${e.me.member} too.`);
  const releases = releasesFor(e, claim);
  return arrive(e, claim, releases[failures % releases.length] ?? claim.release);
}

/**
 * The next action that makes the mark and the claim match what is admitted and wanted. Returns `null` once they match,
 * and `IDLE` if the caller must wait.
 */
function reconcile(e: ServiceEvidence, claim: Claim, wanted: Claim['wanted']): ServiceDecision | null {
  const local = known(e.local);
  const sealed = local?.state === 'admitted' ? local.admitted : null;
  const { stored, arrival, arrivalMs } = e.memory;
  const isStored = stored !== null && stored.sealed.plan === sealed?.plan && stored.sealed.release === sealed.release;
  if (sealed !== null && !isStored && !e.resting.includes('store-package')) return { kind: 'store-package', sealed };

  const isFirst = claim.source === null && !claim.settled;
  const isUnflushed =
    isStored && (isFirst || stored.release !== claim.release) && e.memory.flushedFor !== stored.release;
  const server = isUnflushed ? serverToFlush(e, stored.needs) : null;
  if (isUnflushed && server !== null && mayFlush(e, server))
    return { kind: 'flush-server', release: stored.release, server };
  // A first claim names the release already, so only `settled` shows that the flush is still due.
  if (isFirst && server !== null) return IDLE;

  // A failover can start the admitted release only once the bucket has its package, and what it wrote to its server.
  const isCopied = isStored && server === null;
  const isKnown = sealed === null || isCopied;
  const { release, needs: stated } = isCopied ? stored : claim;
  const own = isCopied ? needsAt(e.floor ?? 1, stated) : stated;
  // A canary writes too, so what `announce` has changed for it stays.
  const needs = local?.rollout === undefined ? own : tightenedNeeds(own, claim.needs);
  const mark = isKnown ? correctMark(e, claim.stamp, release) : null;
  if (mark !== null && !e.resting.includes('write-mark')) return mark;

  if (e.claim.kind !== 'seen') return IDLE;
  const { halfMigrated: _, ...mended } = claim;
  const base = withoutFinishedRollout(e, isCopied ? mended : claim);
  const described = isKnown && e.tenure?.ran === true ? withSchemas(e, base, release) : base;
  // `announce` changes these needs ahead of a release, which may then fail.
  const hasNeeds =
    needs.failsOverOnSilence === claim.needs.failsOverOnSilence &&
    needs.isSite === claim.needs.isSite &&
    needs.beside?.join() === claim.needs.beside?.join();
  const isDescribed = canonicalJson(described) === canonicalJson(claim) && hasNeeds;
  if (claim.settled && claim.wanted === wanted && claim.release === release && isDescribed) {
    return isKnown && mark === null && e.mark.kind !== 'unknown' ? null : IDLE;
  }

  const start =
    claim.settled || arrival === null || local?.hasArrivedAsleep === true ? {} : { startMs: arrival.startMs };
  const duration = claim.settled || claim.source === null ? {} : { arrivalMs };
  return writeClaim(e, withRelease(described, release), {
    settled: true,
    attempts: 0,
    wanted,
    needs,
    ...start,
    ...duration,
  });
}

/** Corrects the release recorded with the local data, which a failed deployment or a restore may have left wrong. */
function correctMark(e: ServiceEvidence, stamp: number, release: Claim['release']): ServiceAction | null {
  const mark = known(e.mark);
  const isRight = mark?.stamp === stamp && mark.release === release && mark.marker === null;
  return isRight || e.mark.kind === 'unknown' ? null : { kind: 'write-mark', mark: { stamp, marker: null, release } };
}
