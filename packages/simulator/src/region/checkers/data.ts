import type { Claim, Loss } from '@idunn/region';
import { type Commit, commitsOf, holds } from '../world/data.ts';
import { type Dated, nameOf } from '../world/ledger.ts';
import type { RegionViolation } from './violation.ts';

type Write = Extract<Dated, { readonly kind: 'wrote' }>;

/**
 * Checks that a machine fetches exactly the copy that the claim names (R5), and starts a service only on data with the
 * claim's stamp (R7).
 */
export function* sources(facts: readonly Dated[]): Iterable<RegionViolation> {
  const uploads = new Map<string, Commit>();
  let claim: Claim | null = null;
  for (const fact of facts) {
    if (fact.kind === 'claim') claim = fact.claim;
    if (fact.kind === 'uploaded') uploads.set(`${fact.stamp}:${fact.position}`, fact.data);
    if (claim === null || (fact.kind !== 'installed' && fact.kind !== 'started')) continue;
    const { atMs, data } = fact;
    const runName = nameOf(fact.run);
    const copy = claim.source?.copy ?? null;
    const claimedCopy =
      copy === null ? undefined : uploads.get(`${copy.stamp}:${Object.values(copy.positions).join()}`);
    if (fact.kind === 'installed' && fact.fetched && data !== claimedCopy) {
      yield {
        of: 'exact-source',
        atMs,
        detail: `${runName} fetched ${data?.length} commits, not ${claimedCopy?.length}`,
      };
    }
    if (fact.kind === 'started' && (data?.mark?.stamp !== claim.stamp || (claimedCopy && !holds(data, claimedCopy)))) {
      yield { of: 'no-stale-data', atMs, detail: `${runName} starts on data that is not that of stamp ${claim.stamp}` };
    }
  }
}

/**
 * Compares each start with every write acknowledged before it. A write must not be missing if it was released, or was
 * in the bucket when its run ended. Any other missing write must be within a loss that a claim names (R8). The
 * exception is a machine that continued on its own disk, which had dropped the write, as would also happen outside a
 * region.
 */
export function* losses(facts: readonly Dated[], skewMs: number): Iterable<RegionViolation> {
  const reportedLosses: readonly Loss[] = facts.flatMap((fact) => (fact.kind === 'claim' ? fact.claim.losses : []));
  const endedRuns = new Set<string>();
  const dropped = new Set<Write>();
  const uploaded = new Set<Commit>();
  let removedStamp = 0;
  let writes: Write[] = [];
  let homeData: Commit | null = null;
  let released: Commit | null = null;
  let copied: Commit | null = null;
  let pinned: Claim['pinned'];
  const uploads = new Map<string, Commit>();
  for (const fact of facts) {
    if (fact.kind === 'uploaded') uploads.set(String(fact.position), fact.data);
    if (fact.kind === 'claim') {
      // A machine that takes a pinned claim needs only the pinned copy, not later uploads (R10).
      if (pinned !== undefined && fact.claim.source?.copy?.untilMs === pinned?.untilMs) {
        copied = uploads.get(Object.values(pinned?.positions ?? {}).join()) ?? null;
      }
      if (pinned === null && !fact.claim.settled) copied = null;
      ({ pinned } = fact.claim);
    }

    if (fact.kind === 'wrote') writes.push(fact);
    if (fact.kind === 'uploaded') uploaded.add(fact.data);
    if (fact.kind === 'wrote' || fact.kind === 'installed') homeData = fact.data;
    if (fact.kind === 'run-ended') endedRuns.add(nameOf(fact.run));
    if (fact.kind === 'claim' && fact.claim.home === null) released = homeData;
    if (fact.kind === 'claim' && fact.claim.wanted === 'removed') {
      [writes, released, copied, removedStamp] = [[], null, null, fact.claim.stamp];
    }
    if (fact.kind === 'uploaded' && fact.stamp > removedStamp && !endedRuns.has(nameOf(fact.run))) {
      if (fact.data.length > (copied?.length ?? 0)) copied = fact.data;
    }

    if (fact.kind === 'fell-behind') {
      const writesOfRun = writes.filter(({ run }) => run.run === fact.run.run);
      for (const write of writesOfRun) if (write.data.length > (fact.data?.length ?? 0)) dropped.add(write);
    }
    if (fact.kind === 'installed' && !fact.fetched) {
      writes = writes.filter((write) => !dropped.has(write) || write.run.member !== fact.run.member);
    }
    if (fact.kind === 'discarded' && !uploaded.has(fact.data)) {
      yield { of: 'loss-kept', atMs: fact.atMs, detail: `${nameOf(fact.run)} discards data that the bucket never had` };
    }

    // Everything above only tracks what the next start must have, or checks a discard. The rest judges a start.
    if (fact.kind !== 'started') continue;
    const { atMs } = fact;
    const runName = nameOf(fact.run);
    const commits = commitsOf(fact.data);
    if (released !== null && !commits.has(released))
      yield { of: 'released', atMs, detail: `${runName} lacks what was released` };
    if (copied !== null && !commits.has(copied))
      yield { of: 'copied', atMs, detail: `${runName} lacks what the bucket had` };
    const unreported = writes.filter(
      (write) => !commits.has(write.data) && !reportedLosses.some((loss) => covers(loss, write, skewMs)),
    );
    if (unreported[0] !== undefined) {
      const detail =
        `${unreported.length} writes of ${nameOf(unreported[0].run)} ` +
        `from ${unreported[0].atMs} ms on are lost unsaid`;
      yield { of: 'loss-said', atMs, detail };
    }
    writes = writes.filter((write) => commits.has(write.data));
  }
}

/**
 * Whether a reported loss includes the write. The loss's two ends may come from different clocks, so skew is allowed.
 */
const covers = ({ machine, fromMs, untilMs }: Loss, { run, wallMs }: Write, skewMs: number): boolean =>
  machine === run.member && fromMs - skewMs <= wallMs && wallMs <= untilMs + skewMs;
