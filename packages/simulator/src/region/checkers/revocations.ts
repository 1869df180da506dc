import { type Dated, nameOf } from '../world/ledger.ts';
import type { RegionViolation } from './violation.ts';

/**
 * R11: a revocation that was in the bucket when a home released its claim, or ended, holds for every later home. No
 * write takes a revocation out of the bucket.
 */
export function* revocations(facts: readonly Dated[]): Iterable<RegionViolation> {
  let stored: readonly string[] = [];
  let binding: readonly string[] = [];
  let home: string | undefined;
  for (const fact of facts) {
    const broken = (detail: string): RegionViolation => ({ of: 'revoked', atMs: fact.atMs, detail });
    if (fact.kind === 'revoked') {
      if (stored.some((release) => !fact.releases.includes(release))) yield broken('the bucket forgets a revocation');
      stored = fact.releases;
    }
    if (fact.kind === 'claim') home = fact.claim.home?.run;
    if (fact.kind === 'claim' ? home === undefined : fact.kind === 'run-ended' && fact.run.run === home)
      binding = stored;
    if (fact.kind === 'launched' && binding.includes(fact.release))
      yield broken(`${nameOf(fact.run)} launches a revoked release`);
  }
}
