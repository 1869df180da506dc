// Tells which releases run on each member of a region and whether they are Ready, for dependencies across machines.

import type { ServiceRelations } from '@idunn/authority';
import type { RegionRelations } from '@idunn/client';
import { isStaticPlan, nodeOf } from '@idunn/config';
import { within } from '@idunn/kernel';
import { type Claim, FORMAT_3 } from '@idunn/region';
import { keptManifest } from '@idunn/replication/packages';
import { IDUNN } from './caller.ts';
import type { RegionDeps, RegionMembership } from './membership.ts';
import { isShared } from './restrictions/own.ts';

/** A member that has just died delays a decision by this much at most. */
const ANSWER_MS = 3_000;

type Member = Pick<RegionMembership, 'region' | 'peers' | 'settings'>;

/** The services of the region that run, start or were taken down on this machine. `only` narrows them to one. */
export async function ownRelations(
  { context, engine }: RegionDeps,
  { region }: Member,
  only: string | null,
): Promise<Record<string, ServiceRelations>> {
  const local: Record<string, ServiceRelations> = {};
  for (const service of only === null ? context.fleet.last.targets : [only]) {
    const { kind } = region.home.standing(service);
    const isNew = kind === 'unclaimed' && context.fleet.last.fleet.bindings.get(service)?.binding.region !== undefined;
    const entry = kind === 'here' || isNew ? await engine.relationsOf?.(service) : undefined;
    if (entry !== undefined && (entry.releases.length > 0 || (entry.isDown && !isNew))) local[service] = entry;
  }
  return local;
}

/**
 * Implements `HomePort.others`. It asks every living member and does not rely on the claims, because a first deployment
 * has no claim yet when it reaches its gate.
 */
export async function otherRelations(
  deps: RegionDeps,
  member: Member,
  only: string | null,
): Promise<ReadonlyMap<string, ServiceRelations>> {
  const { context } = deps;
  const { region, peers, settings } = member;
  const claims = region.claims().filter((one) => isShared(context, one) && one.service === (only ?? one.service));
  if (only === null ? region.floor() < FORMAT_3 : claims.length === 0) return new Map();
  const local = await ownRelations(deps, member, only);
  if (only !== null && Object.hasOwn(local, only)) return new Map();

  const body = { action: 'read-relations', service: only } as const;
  const living = region.view().machines.filter(({ name, state }) => name !== settings.machine && state === 'alive');
  const answers = await Promise.all(
    living.map(async ({ name }) => {
      const answer = await within(
        context.machine.timers,
        ANSWER_MS,
        peers.call(name, 'askRegion', { by: IDUNN, body }),
      );
      return answer !== 'late' && answer.ok ? Object.entries((answer.value as RegionRelations).services) : [];
    }),
  );

  const others = new Map<string, ServiceRelations>(answers.flat());
  for (const claim of claims.filter(({ service }) => !others.has(service))) {
    const claimed = await fromClaim(context.directories.state, claim);
    if (claimed !== null) others.set(claim.service, claimed);
  }
  // A provider that sleeps is as good as Ready: its route holds each connection until it has woken.
  for (const { service, asleep } of region.view().services) {
    const relations = others.get(service);
    if (asleep && relations !== undefined) others.set(service, { ...relations, whyNotReady: null });
  }
  // A local service outside the region may have the same name as one of the region. The local one wins.
  const isLocal = (name: string): boolean => Object.hasOwn(local, name) || !isShared(context, { service: name });
  return new Map([...others].filter(([service]) => !isLocal(service)));
}

/**
 * Describes a service that no member reports, from its claim. It is not Ready (I10), but it will come back (I9), so its
 * release still counts.
 */
async function fromClaim(state: string, { service, release, wanted, home }: Claim): Promise<ServiceRelations | null> {
  const plan = (await keptManifest(state, service, release))?.plan;
  if (plan !== undefined && isStaticPlan(plan)) return null;
  if (wanted === 'down') return { releases: [], commit: null, isDown: true, whyNotReady: 'is down' };
  return {
    releases: plan === undefined ? [] : [{ node: nodeOf(plan), stage: 'runs' }],
    commit: plan?.source.commit ?? null,
    isDown: false,
    whyNotReady: home === null ? 'is between two machines' : `is not seen to be Ready on ${home.member}`,
  };
}
