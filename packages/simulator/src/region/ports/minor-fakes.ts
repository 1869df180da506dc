// A region's smaller fake ports: packages, traffic, copies of sites and the power switch.
import { ok, seen, unknown } from '@idunn/kernel';
import type { MachineEnd, Needs, Packages, SiteCopies, Traffic } from '@idunn/region';
import type { DaemonInstance } from '../world/daemon-instance.ts';
import { no } from '../world/refusal.ts';
import { readBucket } from './bucket.ts';

/** The simulated package store. A package is identified by the digest of its release. */
export function fakePackages(daemon: DaemonInstance, needsOf: (service: string, release: string) => Needs): Packages {
  const { world, disk } = daemon.machine;
  return {
    store: (service, { release }) =>
      daemon.attempt(`store package ${service}`, async () => {
        const needs = needsOf(service, release);
        if (disk.packages.has(release)) return ok({ release, needs });
        const stored = await readBucket(daemon, () => seen(world.store.packages.add(release)));
        if (stored.kind !== 'seen') return no('The package could not be stored.');
        disk.packages.add(release);
        return ok({ release, needs });
      }),
    install: (service, release) =>
      daemon.attempt(`install package ${service}`, async () => {
        if (disk.packages.has(release)) return ok('installed');
        const isThere = await readBucket(daemon, () => seen(world.store.packages.has(release)));
        if (isThere.kind !== 'seen' || !isThere.value) return no('The package could not be fetched.');
        disk.packages.add(release);
        return ok('installed');
      }),
  };
}

export function fakeTraffic(daemon: DaemonInstance): Traffic {
  const { router } = daemon.machine;
  const listeners: Parameters<Traffic['subscribe']>[0][] = [];
  router.onHeard = (heard) => void daemon.after(0, () => listeners.forEach((told) => told(heard)));
  return {
    setPeers: (peers) =>
      daemon.look(() => {
        router.peers = peers.map(({ address }) => address);
        return ok('set');
      }),
    setEdge: (edge) =>
      daemon.attempt(`setEdge ${edge.service}`, () => {
        router.setEdge(edge);
        return ok('set');
      }),
    removeEdge: (service) =>
      daemon.attempt(`removeEdge ${service}`, () => {
        router.edges.delete(service);
        return ok('removed');
      }),
    async ask(address) {
      const other = router.reach(address);
      if (other !== null)
        return daemon.look(() => seen({ ...other.run, stamps: Object.fromEntries(other.router.stamps) }));
      await daemon.sleep(2_000);
      return unknown('The router did not answer.');
    },
    subscribe: (listener) => void listeners.push(listener),
  };
}

export function fakeSiteCopies(daemon: DaemonInstance): SiteCopies {
  const { siteCopies, packages, revoked } = daemon.machine.disk;
  return {
    of: (service) => siteCopies.get(service) ?? null,
    serve: (service, release) =>
      daemon.attempt(`serve site ${service}`, async () => {
        if (!packages.has(release) || revoked.has(release)) return no('Its package is missing or revoked.');
        siteCopies.set(service, { release, isServed: false });
        await daemon.point(`amid serve site ${service}`);
        siteCopies.set(service, { release, isServed: true });
        return ok('served');
      }),
    drop: (service) =>
      daemon.attempt(`drop site ${service}`, () => {
        siteCopies.delete(service);
        return ok('dropped');
      }),
    subscribe: () => {},
  };
}

/** A power switch. `turnOff` decides whether and when the machine comes back. */
export function fakeMachineEnd(daemon: DaemonInstance, turnOff: (machine: string) => void): MachineEnd {
  const { dice, backgroundFaults } = daemon.machine.world;
  return {
    how: 'program',
    prove: ({ name }) =>
      daemon.call(`prove ${name}`, async () => {
        await daemon.sleep(dice.between(100, 2_000));
        turnOff(name);
        await daemon.sleep(dice.between(100, 2_000));
        return dice.hits(backgroundFaults.lost) ? unknown('The program did not answer.') : seen('off');
      }),
  };
}
