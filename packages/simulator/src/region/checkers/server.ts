import { type Claim, isSameRun, type Run } from '@idunn/region';
import { type Dated, nameOf } from '../world/ledger.ts';
import type { RegionViolation } from './violation.ts';

/**
 * R2 in a database server: once a home has written, no earlier home commits anything. A run's rank is the highest stamp
 * that a claim has given it.
 */
export function* lateWrites(facts: readonly Dated[]): Iterable<RegionViolation> {
  const stamps = new Map<string, number>();
  let newest: { readonly run: Run; readonly stamp: number } | null = null;
  for (const fact of facts) {
    if (fact.kind === 'claim' && fact.claim.home !== null) stamps.set(nameOf(fact.claim.home), fact.claim.stamp);
    if (fact.kind !== 'committed' && fact.kind !== 'adopted') continue;
    const stamp = fact.kind === 'adopted' ? fact.stamp : (stamps.get(nameOf(fact.run)) ?? 0);
    if (newest === null || stamp > newest.stamp) newest = { run: fact.run, stamp };
    if (isSameRun(fact.run, newest.run)) continue;
    const detail = `${nameOf(fact.run)} has ${fact.kind} after ${nameOf(newest.run)} of stamp ${newest.stamp}`;
    yield { of: 'late-write', atMs: fact.atMs, detail };
  }
}

/**
 * R2 without stores: the old home may run on, so no member takes such a claim on silence while a release with a store
 * runs there. Nor does a home that has lost such a claim begin to run a release with a store.
 */
export function* unfencedStores(
  facts: readonly Dated[],
  stores: ReadonlyMap<string, unknown>,
): Iterable<RegionViolation> {
  const launched = new Map<string, string>();
  const writers = new Set<string>();
  const unfenced = new Set<string>();
  let before: Claim | null = null;
  for (const fact of facts) {
    if (fact.kind === 'launched') launched.set(nameOf(fact.run), fact.release);
    if (fact.kind === 'stopped') writers.delete(nameOf(fact.run));
    if (fact.kind === 'started' && stores.has(launched.get(nameOf(fact.run)) ?? '')) writers.add(nameOf(fact.run));
    if (fact.kind === 'claim') {
      const { stamp, source, needs, home } = fact.claim;
      const isUnfencedTake = stamp !== before?.stamp && source?.how === 'fenced' && !needs.hasServer;
      if (isUnfencedTake && before?.home) unfenced.add(nameOf(before.home));
      if (home !== null) unfenced.delete(nameOf(home));
      before = fact.claim;
    }
    if (fact.kind !== 'claim' && fact.kind !== 'started') continue;
    for (const writer of [...writers].filter((run) => unfenced.has(run))) {
      yield { of: 'late-write', atMs: fact.atMs, detail: `${writer} writes to a store, and nothing fences it` };
    }
  }
}
