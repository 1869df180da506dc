// Sends a freeze or maintenance mode to the region's bucket, and confirms that the other members have read it.

import { type Requester, WHOLE_FLEET } from '@idunn/authority';
import type { RegionConfirmed, RegionRequest, RouteMaintenance } from '@idunn/client';
import { type Outcome, ok, type Refusal, refusal, refused, within } from '@idunn/kernel';
import { FORMAT_2 } from '@idunn/region';
import type { RegionPackages } from '@idunn/replication/packages';
import type { RouteSettingsKeeper } from '../../../apps/routes/settings.ts';
import type { DaemonContext } from '../../../core/context.ts';
import type { RegionMembership } from '../membership.ts';
import { freezesOf } from './freezes.ts';
import { maintenanceName, whyNoMaintenance } from './maintenance.ts';
import { isShared } from './own.ts';

/** How long a command waits for the bucket, and for another member, which may wait for the bucket itself. */
const SYNC_MS = 3_000;
const MEMBER_MS = 15_000;

export interface RegionAsker extends Pick<RegionMembership, 'region' | 'peers' | 'settings'> {
  readonly context: DaemonContext;
  readonly by: Requester;
}

/** Exchanges restrictions with the bucket. Returns why this machine and the bucket may still differ. */
export async function whyUnsynced(
  { context, region }: RegionAsker,
  names: readonly string[] = [],
): Promise<Refusal | null> {
  const read = await within(context.machine.timers, SYNC_MS, region.syncRestrictions());
  if (read === 'late') return refusal('bucket-unreachable', "The region's bucket did not answer.");
  if (!read.ok) return read.refusal;
  // A daemon that has just started has not read the members yet, and must not conclude that there are none (I10).
  if (region.members().length === 0) return refusal('bucket-unreachable', "The region's members are not read yet.");
  return read.value.unsent ?? names.flatMap((name) => read.value.behind.get(name) ?? [])[0] ?? null;
}

/**
 * Calls the other members in parallel. A member that has ended reads the restrictions before it takes a service again,
 * so it is skipped unless it may have services outside the region.
 */
export function askOthers<T>(asking: RegionAsker, call: (member: string) => Promise<Outcome<T>>, waitMs = 0) {
  const others = asking.region
    .peers()
    .filter(({ member }) => member.name !== asking.settings.machine && member.wanted !== 'left')
    .filter(({ ended, beat }) => ended !== true || beat?.offer.ownServices !== 0 || !beat.formats.includes(FORMAT_2));
  return Promise.all(
    others.map(async ({ member: { name: member }, ended }): Promise<{ member: string; answer: Outcome<T> }> => {
      const silent = (how: string) => ({ member, answer: refused(refusal('member-unreachable', `${member} ${how}.`)) });
      if (ended === true) return silent('is off');
      const answer = await within(asking.context.machine.timers, MEMBER_MS + waitMs, call(member));
      return answer === 'late' ? silent('did not answer') : { member, answer };
    }),
  );
}

/** Says why a member did not confirm. Only an outdated member needs a remedy: an absent one catches up by itself. */
export const whyUnasked = ({ code, reason, remedy }: Refusal): string =>
  code === 'member-too-old' ? `${reason} ${remedy}` : reason;

const isRegional = ({ context, region }: RegionAsker, service: string): boolean =>
  context.fleet.last.fleet.bindings.get(service)?.binding.region !== undefined ||
  region.claims().some((claim) => claim.service === service && isShared(context, claim));

/** Sends a changed freeze or maintenance to the bucket, and has every member read it. */
export async function confirmFreeze(
  asking: RegionAsker,
  request: Extract<RegionRequest, { action: 'confirm-freeze' }>,
): Promise<RegionConfirmed> {
  const { peers, settings, by } = asking;
  const { service, onlyHere = false } = request;
  const schema = 'idunn.region-confirmed/v1';
  if (service !== null && !isRegional(asking, service)) return { schema, unconfirmed: [] };
  const why = await whyUnsynced(
    asking,
    service === null ? freezesOf(WHOLE_FLEET) : [...freezesOf(service), maintenanceName(service)],
  );
  if (why !== null) return { schema, unconfirmed: [`${settings.machine}: ${why.reason}`] };
  const body = { ...request, onlyHere: true };
  const answers = onlyHere ? [] : await askOthers(asking, (member) => peers.call(member, 'askRegion', { by, body }));
  const unconfirmed = answers.flatMap(({ answer }) =>
    answer.ok ? (answer.value as RegionConfirmed).unconfirmed : whyUnasked(answer.refusal),
  );
  return { schema, unconfirmed };
}

/** Turns maintenance on or off on this machine, and for a service of the region on every member. */
export async function setMaintenance(
  asking: RegionAsker,
  keeper: RouteSettingsKeeper,
  packages: RegionPackages,
  service: string,
  on: boolean,
): Promise<Outcome<RouteMaintenance>> {
  const { region, by } = asking;
  if (!isRegional(asking, service)) return keeper.setMaintenance(service, on, by);
  // Sync with the bucket first, because a member can end only a maintenance that it has seen.
  await whyUnsynced(asking);
  const unsupported = on ? whyNoMaintenance(service, region.view().floor) : null;
  if (unsupported !== null) return refused(unsupported);
  const isAway = region.home.standing(service).kind === 'elsewhere';
  const claim = region.claims().find((candidate) => candidate.service === service);
  const route = isAway && claim !== undefined ? await packages.routeOf(service, claim.release) : ok(undefined);
  const set = route.ok ? await keeper.setMaintenance(service, on, by, route.value) : route;
  if (!set.ok) return set;
  const { unconfirmed } = await confirmFreeze(asking, { action: 'confirm-freeze', service });
  return ok({ ...set.value, ...(unconfirmed.length > 0 && { unconfirmed }) });
}
