import { type Applicant, createRegion, type Needs, type Region, type RegionPorts } from '@idunn/region';
import { FakeAuthority } from './ports/authority.ts';
import { fakeBucket } from './ports/bucket.ts';
import { fakeCopies } from './ports/copies.ts';
import { fakeMachineEnd, fakePackages, fakeSiteCopies, fakeTraffic } from './ports/minor-fakes.ts';
import { noCopies } from './ports/no-copies.ts';
import { exchangeSecrets } from './ports/secrets.ts';
import type { RegionScenario } from './scenario.ts';
import { DaemonInstance } from './world/daemon-instance.ts';
import type { SimulatedGroup } from './world/group.ts';
import type { SimulatedMachine } from './world/machine.ts';

/** How long a machine must be silent before the region powers it off, and the pause before the next attempt. */
const END_AFTER_MS = 20_000;
const END_PAUSE_MS = 30_000;
const GIGABYTE = 2 ** 30;

/** Alters one daemon's ports, so that it breaks a guarantee. */
export type Tampering = (ports: RegionPorts, instance: DaemonInstance) => RegionPorts;

export interface SimulatedDaemon {
  readonly instance: DaemonInstance;
  readonly region: Region;
  readonly authority: FakeAuthority;
}

export const applicantOf = ({ name, address }: SimulatedMachine): Applicant => ({
  name,
  address,
  key: `key-${name}`,
  identity: `aws-ec2:account:region:${name}`,
});

export interface Surroundings {
  readonly scenario: RegionScenario;
  readonly tampering: Tampering;
  readonly group: SimulatedGroup | undefined;
  readonly turnOff: (machine: string) => void;
}

/** Starts the real region on one machine's fakes. It resolves only if the daemon survives its start. */
export async function startDaemon(
  machine: SimulatedMachine,
  { scenario, tampering, group, turnOff }: Surroundings,
): Promise<SimulatedDaemon> {
  const instance = new DaemonInstance(machine);
  const authority = new FakeAuthority(instance);
  const store = machine.disk.store.open();
  const { addedStores } = machine.world;
  const isUnfenced = scenario.server === 'foreign' && scenario.areSites !== true;
  const needsOf = (service: string, release: string): Needs => ({
    memoryBytes: GIGABYTE,
    interpreters: [],
    users: [],
    warmCopies: scenario.warmCopies,
    group: null,
    ...(scenario.server !== undefined && scenario.server !== 'foreign' && { hasServer: true }),
    ...(isUnfenced && addedStores.get(release) !== 'files' && { failsOverOnSilence: true }),
    ...(scenario.areSites && !addedStores.has(release) && { isSite: true }),
    ...(addedStores.get(release) === 'postgres' && { hasServer: true }),
    ...(scenario.server === 'silence' && { failsOverOnSilence: true }),
    ...(scenario.beside?.[service] && { beside: scenario.beside[service] }),
    ...(scenario.storeIn?.[service] && { hasServer: true, storeIn: scenario.storeIn[service] }),
  });
  const ports: RegionPorts = {
    clock: machine.clock(),
    timers: instance.timers,
    ids: machine.world.ids,
    store: { ...store, commit: (batch) => instance.call('commit', () => store.commit(batch)) },
    bucket: fakeBucket(instance),
    copies: scenario.server === undefined ? fakeCopies(instance) : noCopies(instance),
    restrictions: authority.restrictions,
    services: authority.services,
    packages: fakePackages(instance, needsOf),
    traffic: fakeTraffic(instance),
    sites: fakeSiteCopies(instance),
    machine: {
      offer: () => Promise.resolve({ memoryBytes: 8 * GIGABYTE, reservedBytes: 0, ownServices: 0, lacks: [] }),
      isFrozen: () => Promise.resolve(false),
      hasOwnData: () => false,
    },
  };
  const provider = group?.driverOf(instance);
  const end = { driver: provider ?? fakeMachineEnd(instance, turnOff), afterMs: END_AFTER_MS, pauseMs: END_PAUSE_MS };
  const region = createRegion(tampering(ports, instance), {
    self: applicantOf(machine),
    group: provider,
    ...(scenario.hasDriver ? { end } : {}),
  });
  region.subscribe((event) => machine.world.ledger.say(() => `${machine.name} tells ${JSON.stringify(event)}`));
  await region.start();
  authority.start(region.home);
  exchangeSecrets(instance);
  return { instance, region, authority };
}
