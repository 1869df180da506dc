import { type Applicant, createRegion, type Needs, type Region, type RegionPorts } from '@idunn/region';
import { FakeAuthority } from './ports/authority.ts';
import { fakeBucket } from './ports/bucket.ts';
import { fakeCopies } from './ports/copies.ts';
import { noCopies } from './ports/no-copies.ts';
import { exchangeSecrets } from './ports/secrets.ts';
import { fakeMachineEnd, fakePackages, fakeSiteCopies, fakeTraffic } from './ports/small.ts';
import type { RegionScenario } from './scenario.ts';
import type { SimulatedGroup } from './world/group.ts';
import { DaemonLife } from './world/life.ts';
import type { SimulatedMachine } from './world/machine.ts';

/** How long a machine must be silent before the region powers it off, and the pause before the next attempt. */
const END_AFTER_MS = 20_000;
const END_PAUSE_MS = 30_000;
const GIGABYTE = 2 ** 30;

/** Alters one daemon's ports, so that it breaks a guarantee. */
export type Tampering = (ports: RegionPorts, life: DaemonLife) => RegionPorts;

export interface SimulatedDaemon {
  readonly life: DaemonLife;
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
  const life = new DaemonLife(machine);
  const authority = new FakeAuthority(life);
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
    timers: life.timers,
    ids: machine.world.ids,
    store: { ...store, commit: (batch) => life.call('commit', () => store.commit(batch)) },
    bucket: fakeBucket(life),
    copies: scenario.server === undefined ? fakeCopies(life) : noCopies(life),
    restrictions: authority.restrictions,
    services: authority.services,
    packages: fakePackages(life, needsOf),
    traffic: fakeTraffic(life),
    sites: fakeSiteCopies(life),
    machine: {
      offer: () => Promise.resolve({ memoryBytes: 8 * GIGABYTE, reservedBytes: 0, ownServices: 0, lacks: [] }),
      isFrozen: () => Promise.resolve(false),
    },
  };
  const provider = group?.driverOf(life);
  const end = { driver: provider ?? fakeMachineEnd(life, turnOff), afterMs: END_AFTER_MS, pauseMs: END_PAUSE_MS };
  const region = createRegion(tampering(ports, life), {
    self: applicantOf(machine),
    group: provider,
    ...(scenario.hasDriver ? { end } : {}),
  });
  region.subscribe((event) => machine.world.ledger.say(() => `${machine.name} tells ${JSON.stringify(event)}`));
  await region.start();
  authority.start(region.home);
  exchangeSecrets(life);
  return { life, region, authority };
}
