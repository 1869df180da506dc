import type { RegionConfirmed } from '@idunn/client';
import { type Claim, isServedEverywhere } from '@idunn/region';
import type { RegionDeps, RegionMembership } from './membership.ts';
import { until } from './until.ts';

/** A member that needs longer passes its requests to the home meanwhile. */
const COPIED_WITHIN_MS = 15_000;

/** Waits on a site's home until every member serves the live release, and names those that do not. */
export async function confirmSite(
  { context }: RegionDeps,
  { region, copies }: Pick<RegionMembership, 'region' | 'copies'>,
  service: string,
): Promise<RegionConfirmed> {
  // A deployment writes its package into the mark before its flip, and the claim follows after the flip.
  const mark = await copies.mark(service);
  const isLive = (claim: Claim): boolean =>
    isServedEverywhere(claim) && (mark.kind !== 'seen' || claim.release === mark.value.release);
  const isClaimed = (): boolean => region.claims().some((claim) => claim.service === service && isLive(claim));
  const behind = () => region.view().services.find((one) => one.service === service)?.site?.behind ?? [];
  await until(
    context.machine,
    COPIED_WITHIN_MS,
    () => isClaimed() && behind().every(({ problem }) => problem !== null),
  );
  const unconfirmed = isClaimed()
    ? behind().map(({ machine, problem }) => `${machine}: ${problem ?? 'It is still fetching it.'}`)
    : ['The bucket does not name the release yet.'];
  return { schema: 'idunn.region-confirmed/v1', unconfirmed };
}
