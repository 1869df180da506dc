// Finds the services that must share a machine. Such a set moves as one: its first service, the leader, is placed like
// any service, and the others go where the leader's claim goes.

import type { Claim } from '../model/claim.ts';
import type { Needs } from '../model/field-schemas.ts';

type Sets = ReadonlyMap<string, readonly Claim[]>;

/** Every decision asks for the sets, and the list of claims seldom changes. */
const setsByClaims = new WeakMap<readonly Claim[], Sets>();

const usedBy = (claim: Claim | undefined): readonly string[] => claim?.needs.beside ?? [];

/** Whether the service is still entering the region, so that the bucket may have no copy of it. */
const isEntering = ({ source, settled, pinned }: Claim): boolean => source === null && (!settled || pinned === null);

/**
 * Every service before those that it uses. Names break ties and cycles, so all members find the same order. One that is
 * entering comes late, because a leader without a copy would keep its whole set from failing over.
 */
function clientsFirst(claims: readonly Claim[]): readonly Claim[] {
  const unvisited = new Map(claims.map((claim) => [claim.service, claim]));
  const ordered: Claim[] = [];
  function visit(service: string): void {
    const claim = unvisited.get(service);
    if (claim === undefined) return;
    unvisited.delete(service);
    for (const used of usedBy(claim)) visit(used);
    ordered.push(claim);
  }
  const lastFirst = claims.toSorted((a, b) => (a.service < b.service ? 1 : -1));
  for (const { service } of [...lastFirst.filter(isEntering), ...lastFirst]) visit(service);
  return ordered.toReversed();
}

function setsIn(claims: readonly Claim[]): Sets {
  const present = claims.filter(({ wanted }) => wanted !== 'removed');
  const tied = new Map<string, ReadonlySet<string>>();
  for (const claim of present.filter((one) => usedBy(one).length > 0)) {
    const names = new Set([claim.service, ...usedBy(claim)].flatMap((name) => [...(tied.get(name) ?? [name])]));
    for (const name of names) tied.set(name, names);
  }
  const ordered = clientsFirst(present.filter(({ service }) => tied.has(service)));
  const sets = [...Map.groupBy(ordered, ({ service }) => tied.get(service)).values()];
  return new Map(sets.flatMap((set) => set.map(({ service }) => [service, set] as const)));
}

/** The claims of a service's set, clients first. Most services are alone in theirs. */
export function setOf(claim: Claim, claims: readonly Claim[]): readonly Claim[] {
  const sets = setsByClaims.get(claims) ?? setsIn(claims);
  setsByClaims.set(claims, sets);
  return sets.get(claim.service)?.map((one) => (one.service === claim.service ? claim : one)) ?? [claim];
}

export const leaderOf = (claim: Claim, claims: readonly Claim[]): Claim => setOf(claim, claims)[0] ?? claim;

/** The other services of the set. */
export const siblingsOf = (claim: Claim, claims: readonly Claim[]): readonly Claim[] =>
  setOf(claim, claims).filter((one) => one !== claim);

/** The services that start before this one, and stop after it. */
export function serversOf(claim: Claim, claims: readonly Claim[]): readonly Claim[] {
  const set = setOf(claim, claims);
  return set.slice(set.indexOf(claim) + 1).filter(({ service }) => usedBy(claim).includes(service));
}

/** The services that stop before this one, and start after it. */
export function clientsOf(claim: Claim, claims: readonly Claim[]): readonly Claim[] {
  const set = setOf(claim, claims);
  return set.slice(0, set.indexOf(claim)).filter((one) => usedBy(one).includes(claim.service));
}

/** A hold on one service keeps its whole set where it is. */
export function whyHeld(claim: Claim, claims: readonly Claim[]): string | null {
  const set = setOf(claim, claims);
  const held = set.find(({ wanted }) => wanted === 'held');
  return held === undefined ? null : `${set.length > 1 ? held.service : 'it'} is on hold`;
}

export const isHeld = (claim: Claim, claims: readonly Claim[]): boolean => whyHeld(claim, claims) !== null;

/** A rollout lives in its home's records. So it keeps its whole set where it is, except in a drain. */
export function whyInRollout(claim: Claim, claims: readonly Claim[]): string | null {
  const busy = setOf(claim, claims).find(({ rollout }) => rollout !== undefined && rollout.endedBy === undefined);
  if (busy === undefined) return null;
  const { service, rollout } = busy;
  return `${service} has a ${rollout?.isSplit ? 'split' : 'rollout'}, which idunn rollout advance or abort ends`;
}

/** Why a move or a rebalance must leave the service where it is. */
export const whyKept = (claim: Claim, claims: readonly Claim[]): string | null =>
  whyHeld(claim, claims) ?? whyInRollout(claim, claims);

/** What the whole set asks of a machine. */
export function needsOfSet(claim: Claim, claims: readonly Claim[]): Needs {
  return siblingsOf(claim, claims).reduce(
    (all, { needs, wanted }) => ({
      ...all,
      memoryBytes: all.memoryBytes + (wanted === 'down' ? 0 : needs.memoryBytes),
      interpreters: [...new Set([...all.interpreters, ...needs.interpreters])],
      users: [...new Set([...all.users, ...needs.users])],
    }),
    claim.needs,
  );
}
