import type { EnginePorts } from '@idunn/authority';
import type { RecordStore } from '@idunn/kernel';
import type { Scenario } from '../scenario.ts';
import type { Clients } from '../world/clients.ts';
import { OUR_FLEET, refOf } from '../world/sources.ts';
import type { World } from '../world/world.ts';
import { fakeChannel } from './channel.ts';
import { fakeContracts } from './checker.ts';
import type { EngineInstance } from './engine-instance.ts';
import { fakeFreeze } from './freeze.ts';
import { fakeJobs } from './jobs.ts';
import { fakeLease, fakeUpkeep } from './lease.ts';
import { fakeMigration } from './migration.ts';
import { fakeObserver } from './observer.ts';
import { fakePolicies } from './policy.ts';
import { withServer } from './postgres.ts';
import { withDatabase } from './postgres-migration.ts';
import { withGiven } from './record-inputs.ts';
import { fakeRelease } from './release.ts';
import { fakeRemoval } from './removal.ts';
import { fakeRestore } from './restore.ts';
import { fakeRevocations } from './revocations.ts';
import { fakeRoute } from './route.ts';
import { withUnreadable } from './unreadable.ts';
import { fakeWorkload } from './workload.ts';

/** Builds the ports through which one engine, from its start to its death, reaches the simulated world. */
export function fakePorts(
  world: World,
  instance: EngineInstance,
  {
    shapes,
    flaw,
    clients,
    store,
    ids,
  }: {
    readonly shapes: Scenario['shapes'];
    readonly flaw?: Scenario['flaw'];
    readonly clients: ReadonlyMap<string, Clients>;
    readonly store: RecordStore;
    readonly ids: EnginePorts['ids'];
  },
): EnginePorts {
  const observer = fakeObserver(world, instance);
  return withGiven(
    world,
    withUnreadable(world, {
      clock: world.time.clock,
      timers: { after: (delayMs, fire) => world.time.after(delayMs, () => instance.deliver(fire)) },
      ids,
      store,
      release: fakeRelease(world, instance, {
        shapeOf: (target) => shapes[target] ?? { stores: 0, routed: false },
        schemaOf: (ref) => (ref.includes('!') ? 'events-v2' : 'events-v1'),
        headOf: () => refOf('good', 1),
      }),
      workload: fakeWorkload(world, instance, (target) => shapes[target]?.fleet ?? OUR_FLEET),
      channel: fakeChannel(world, instance),
      restore: fakeRestore(world, instance),
      migration: withDatabase(world, instance, shapes, fakeMigration(world, instance, shapes)),
      contracts: fakeContracts(instance),
      revocations: fakeRevocations(world, instance),
      removal: fakeRemoval(world, instance),
      upkeep: fakeUpkeep(world, instance),
      ...fakeJobs(world, instance, shapes, withServer(world, instance, flaw, fakeLease(world, instance))),
      route: fakeRoute(world, instance, clients),
      freeze: fakeFreeze(world, instance),
      ...fakePolicies(world, shapes),
      observerFor: () => observer,
    }),
  );
}
