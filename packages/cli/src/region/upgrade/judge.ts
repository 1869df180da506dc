// Decides the order in which a region's members are upgraded, and whether a member works again afterwards.
import type { RegionAnswer, RegionMachineAnswer, Upgrade } from '@idunn/client';
import { nameOf } from '@idunn/install/upgrade';

/**
 * The members that are on, in upgrade order. A member that is already out of action comes first, so that two are never
 * out at once. The rest follow by their number of services, so the smallest tries the new version first.
 */
export function upgradeOrder({ machines }: RegionAnswer): RegionMachineAnswer[] {
  const rank = ({ state, updating, services }: RegionMachineAnswer): number =>
    state !== 'alive' || updating ? -1 : services.length;
  return machines.filter(({ state }) => state !== 'ended').sort((a, b) => rank(a) - rank(b));
}

/** Lists each member's new version if they differ; `null` if they are the same. */
export function differentVersions(upgrades: ReadonlyMap<string, Upgrade>): string | null {
  const builds = new Set([...upgrades.values()].map(({ to }) => to.build));
  return builds.size <= 1 ? null : [...upgrades].map(([name, { to }]) => `${name} has ${nameOf(to)}`).join(', ');
}

/**
 * Names something that worked before a member's upgrade and does not work yet, in that member's own view. Returns
 * `null` once everything works again.
 */
export function whyNotBack(before: RegionAnswer, now: RegionAnswer): string | null {
  if (now.standing !== 'present' || now.bucket.problem !== null) {
    const why = now.bucket.problem ?? now.troubles[0]?.detail ?? 'it has sent no heartbeat';
    return `it takes no part in the region: ${why}`;
  }

  for (const earlier of before.services.filter(({ home, state }) => home === now.machine && state === 'serving')) {
    const current = now.services.find(({ service }) => service === earlier.service);
    if (current === undefined) return `it does not know ${earlier.service}`;
    if (current.wanted === 'down') continue;
    if (current.state !== 'serving') return `${current.service} is ${current.state}`;
    const [wasCopied, isCopied] = [earlier, current].map(
      (snapshot) => snapshot.copiedAgoMs !== null && snapshot.copyProblem === null,
    );
    if (wasCopied && !isCopied)
      return `${current.service} is not copied${current.copyProblem ? `: ${current.copyProblem}` : ''}`;
  }
  return null;
}
