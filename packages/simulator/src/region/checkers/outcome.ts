import { isSameRun } from '@idunn/region';
import type { RegionWorld } from '../world/world.ts';
import type { RegionViolation } from './violation.ts';

/** Lists what is wrong with a service now. The list must become empty some time after the faults have stopped. */
export function* amiss(world: RegionWorld, service: string): Iterable<RegionViolation> {
  const atMs = world.time.nowMs;
  const claim = world.store.claims.get(service);
  const machinesOn = world.machines.filter(({ isOn }) => isOn);
  const home = machinesOn.find(({ run }) => isSameRun(run, claim?.home ?? null));
  if (claim === undefined || home?.programs.get(service)?.isReady !== true) {
    yield { of: 'somewhere', atMs, detail: `${service} runs nowhere` };
    return;
  }
  if (!claim.settled || claim.next !== null || claim.wanted !== 'running') {
    yield { of: 'somewhere', atMs, detail: `the claim of ${service} has not come to rest` };
  }
  if (claim.release !== home.disk.targets.get(service)?.admitted?.release) {
    yield { of: 'somewhere', atMs, detail: `the claim of ${service} names another release than is admitted` };
  }
  if (machinesOn.some(({ disk }) => disk.revoked.has(claim.release))) {
    yield { of: 'revoked', atMs, detail: `${service} serves a release that a member has revoked` };
  }

  const copier = home.copiers.get(service);
  if (world.server !== null && claim.needs.hasServer && !isSameRun(world.server.databaseOf(service).holder, home.run)) {
    yield { of: 'somewhere', atMs, detail: `${service} is locked out of its database` };
  }
  if (machinesOn.some((other) => other !== home && other.programs.has(service))) {
    yield { of: 'one-home', atMs, detail: `${service} still runs on a former home` };
  }
  if (world.server === null && (copier?.stamp !== claim.stamp || copier.sent === null)) {
    yield { of: 'copied', atMs, detail: `${service} is not being copied` };
  }

  for (const { name, router, disk } of machinesOn) {
    const edge = router.edges.get(service);
    const site = claim.needs.isSite ? claim.release : undefined;
    if (edge?.site !== site || disk.siteCopies.get(service)?.release !== (name === home.name ? undefined : site)) {
      yield { of: 'newest-served', atMs, detail: `${name} does not serve exactly the live release of ${service}` };
    }
    if (edge?.stamp === claim.stamp && edge.home?.member === home.name && !edge.moving) continue;
    yield { of: 'newest-served', atMs, detail: `${name} has ${JSON.stringify(edge)} at stamp ${claim.stamp}` };
  }
}
