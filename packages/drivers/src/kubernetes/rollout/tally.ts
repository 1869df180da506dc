import type { SideTally, Tally } from '@idunn/authority';

/** Adds the counts of two routers. `run` changes when either restarts, joins or leaves, which voids the window. */
export function addTallies(one: Tally, other: Tally): Tally {
  const isAgreed = one.window === other.window && one.percent === other.percent;
  return {
    ...one,
    counting: one.counting || other.counting,
    run: [one.run, other.run].toSorted().join(' '),
    voidBecause: one.voidBecause ?? other.voidBecause ?? (isAgreed ? null : 'the routers have different shares'),
    candidate: addSides(one.candidate, other.candidate),
    incumbent: addSides(one.incumbent, other.incumbent),
  };
}

function addSides(one: SideTally, other: SideTally): SideTally {
  const sum = (count: Exclude<keyof SideTally, 'firstByte'>): number => (one[count] ?? 0) + (other[count] ?? 0);
  const buckets = new Map(one.firstByte);
  for (const [upToMs, count] of other.firstByte) buckets.set(upToMs, (buckets.get(upToMs) ?? 0) + count);
  return {
    begun: sum('begun'),
    good: sum('good'),
    clientErrors: sum('clientErrors'),
    serverErrors: sum('serverErrors'),
    failed: sum('failed'),
    clientLeft: sum('clientLeft'),
    handedBack: sum('handedBack'),
    open: sum('open'),
    // One client may reach both routers. So take the lowest possible number of clients and the highest possible count
    // for one client: double counting must not let a window pass (I14).
    clients: Math.max(one.clients, other.clients),
    mostOfOneClient: sum('mostOfOneClient'),
    firstByte: [...buckets].toSorted(([a], [b]) => a - b),
  };
}
