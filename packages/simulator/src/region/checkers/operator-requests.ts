import type { Digest } from '@idunn/kernel';
import type { Claim } from '@idunn/region';
import { type Dated, nameOf } from '../world/ledger.ts';
import type { RegionViolation } from './violation.ts';

/**
 * The region does what operators asked for. It starts nothing that is down or removed, forgets no service that was not
 * removed, and starts no older release. A request may be lost if its run ended before the claim recorded it.
 */
export function* operatorRequests(facts: readonly Dated[]): Iterable<RegionViolation> {
  let wanted: 'running' | 'down' | 'removed' = 'removed';
  /** The boot that accepted the last request. It is `null` if that request may be lost, and nothing is checked then. */
  let requestedOn: string | null = null;
  let claim: Claim | null = null;
  /** The last deployed release, and those that may have written since. */
  let releases: Digest[] = [];
  for (const fact of facts) {
    const violation = (detail: string): RegionViolation => ({ of: 'as-asked', atMs: fact.atMs, detail });
    if (fact.kind === 'down' || fact.kind === 'removed') [wanted, requestedOn] = [fact.kind, nameOf(fact.run)];
    if (fact.kind === 'handover') releases.push(fact.release);
    if (fact.kind === 'deployed') [wanted, requestedOn, releases] = ['running', nameOf(fact.run), [fact.release]];

    const isTakenAway =
      fact.kind === 'claim' && fact.claim.source?.how === 'fenced' && fact.claim.stamp !== claim?.stamp;
    if (fact.kind === 'claim') claim = fact.claim;
    // A former home may accept a command before it learns that its claim was taken. The region never sees that command,
    // so it is not checked.
    if (
      isTakenAway ||
      (requestedOn !== null && claim?.source?.how === 'fenced' && claim.home && requestedOn !== nameOf(claim.home))
    ) {
      requestedOn = null;
    }
    if (fact.kind === 'run-ended' && claim?.home?.run === fact.run.run) {
      // The home's last writes may be lost, including the mark that names its release. So any release may start next.
      releases = [];
      if (claim.wanted !== wanted) requestedOn = null;
    }

    if (requestedOn === null) continue;
    if (fact.kind === 'claim' && fact.claim.wanted === 'removed' && wanted !== 'removed') {
      yield violation(`${nameOf(fact.by)} removes it unasked`);
    }
    if (fact.kind !== 'arrived') continue;
    if (wanted !== 'running') yield violation(`${nameOf(fact.run)} starts it, although it is ${wanted}`);
    if (releases.length > 0 && !releases.includes(fact.release))
      yield violation(`${nameOf(fact.run)} starts an old release`);
  }
}
