import type { RegionScenario } from '../scenario.ts';
import type { Dated } from '../world/ledger.ts';
import type { RegionWorld } from '../world/world.ts';
import { losses, sources } from './data.ts';
import { operatorRequests } from './operator-requests.ts';
import { revocations } from './revocations.ts';
import { onePath, oneWriter, takes } from './rights.ts';
import { lateWrites, unfencedStores } from './server.ts';
import { orderInSets } from './sets.ts';
import type { RegionViolation } from './violation.ts';

/** A run with fewer acknowledged writes than this proves nothing, so it fails as `too-little`. */
const LEAST_WRITES = 20;

/** What happened in a run. */
export interface Counts {
  readonly writes: number;
  readonly moves: number;
  readonly failovers: number;
  readonly reboots: number;
  readonly losses: number;
}

export function countsOf(facts: readonly Dated[]): Counts {
  const claims = facts.flatMap((fact) => (fact.kind === 'claim' && fact.claim.home !== null ? [fact.claim] : []));
  const claimPerStamp = [...new Map(claims.map((claim) => [`${claim.service}/${claim.stamp}`, claim])).values()];
  const countTakes = (how: string): number => claimPerStamp.filter(({ source }) => source?.how === how).length;
  return {
    writes: facts.filter(({ kind }) => kind === 'wrote' || kind === 'committed').length,
    moves: countTakes('released'),
    failovers: countTakes('ended') + countTakes('fenced'),
    reboots: countTakes('rebooted'),
    losses: claimPerStamp.filter((claim) => claim.losses.at(-1)?.stamp === claim.stamp - 1).length,
  };
}

/** Judges the whole ledger. */
export function* check(world: RegionWorld, { services, server }: RegionScenario): Iterable<RegionViolation> {
  const { facts } = world.ledger;
  for (const fact of facts) if (fact.kind === 'fault') yield { of: 'fault', atMs: fact.atMs, detail: fact.detail };
  for (const fact of facts) if (fact.kind === 'misfit') yield { of: 'fits', atMs: fact.atMs, detail: fact.detail };
  for (const service of Object.keys(services)) {
    const serviceFacts = facts.filter((fact) => !('service' in fact) || fact.service === service);
    const violationsByChecker = [
      // With failover on silence, the old home may still run its program. `lateWrites` checks that it commits nothing.
      server === 'silence' || server === 'foreign' ? [] : oneWriter(serviceFacts),
      server === 'foreign' ? unfencedStores(serviceFacts, world.addedStores) : lateWrites(serviceFacts),
      takes(serviceFacts),
      operatorRequests(serviceFacts),
      revocations(serviceFacts),
      onePath(serviceFacts),
      ...(server === undefined ? [sources(serviceFacts), losses(serviceFacts, world.backgroundFaults.skewMs)] : []),
    ];
    for (const violation of violationsByChecker.flatMap((violations) => [...violations])) {
      yield { ...violation, detail: `${service}: ${violation.detail}` };
    }
  }
  yield* orderInSets(facts);
  const { writes, moves, failovers } = countsOf(facts);
  if (writes < LEAST_WRITES || moves + failovers === 0) {
    yield { of: 'too-little', atMs: world.time.nowMs, detail: `${writes} writes, ${moves + failovers} takes` };
  }
}
