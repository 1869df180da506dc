import type { Digest } from '@idunn/kernel';
import type { Claim } from '@idunn/region';
import { type Dated, nameOf } from '../world/ledger.ts';
import type { RegionViolation } from './violation.ts';

/**
 * The region does what operators asked for. It starts nothing that is down or removed, forgets no service that was not
 * removed, and starts no older release. A request may be lost if its run ended before the claim recorded it.
 */
export function* wishes(facts: readonly Dated[]): Iterable<RegionViolation> {
  let wanted: 'running' | 'down' | 'removed' = 'removed';
  let wishedOn: string | null = null;
  let claim: Claim | null = null;
  /** The last deployed release, and those that may have written since. */
  let releases: Digest[] = [];
  for (const fact of facts) {
    const broken = (detail: string): RegionViolation => ({ of: 'as-asked', atMs: fact.atMs, detail });
    if (fact.kind === 'down' || fact.kind === 'removed') [wanted, wishedOn] = [fact.kind, nameOf(fact.run)];
    if (fact.kind === 'handover') releases.push(fact.release);
    if (fact.kind === 'deployed') [wanted, wishedOn, releases] = ['running', nameOf(fact.run), [fact.release]];
    const isTakenAway =
      fact.kind === 'claim' && fact.claim.source?.how === 'fenced' && fact.claim.stamp !== claim?.stamp;
    if (fact.kind === 'claim') claim = fact.claim;
    // A former home may accept a command before it learns that its claim was taken. The region never sees that command,
    // so it is not checked.
    if (
      isTakenAway ||
      (wishedOn !== null && claim?.source?.how === 'fenced' && claim.home && wishedOn !== nameOf(claim.home))
    ) {
      wishedOn = null;
    }
    if (fact.kind === 'run-ended' && claim?.home?.run === fact.run.run) {
      // The home's last writes may be lost, including the mark that names its release. So any release may start next.
      releases = [];
      if (claim.wanted !== wanted) wishedOn = null;
    }
    if (wishedOn === null) continue;
    if (fact.kind === 'claim' && fact.claim.wanted === 'removed' && wanted !== 'removed') {
      yield broken(`${nameOf(fact.by)} removes it unasked`);
    }
    if (fact.kind !== 'arrived') continue;
    if (wanted !== 'running') yield broken(`${nameOf(fact.run)} starts it, although it is ${wanted}`);
    if (releases.length > 0 && !releases.includes(fact.release))
      yield broken(`${nameOf(fact.run)} starts an old release`);
  }
}
