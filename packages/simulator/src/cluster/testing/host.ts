import type { EnginePorts, FleetPorts, StopAnswer, WorkloadHandle, WorkloadPort } from '@idunn/authority';
import { absent, ok, seen } from '@idunn/kernel';
import { RAVEN, type RavenNetwork } from '../../machines/testing/link.ts';
import { behindNetwork } from '../../machines/testing/two-machines.ts';
import type { EngineInstance } from '../../ports/engine-instance.ts';
import { fakeWorkload } from '../../ports/workload.ts';
import type { Scenario } from '../../scenario.ts';
import { OUR_FLEET } from '../../world/sources.ts';
import type { World } from '../../world/world.ts';
import type { SimulatedCluster, SimulatedSet } from './cluster.ts';

export interface ClusterWorld {
  readonly world: World;
  readonly cluster: SimulatedCluster;
  readonly network: RavenNetwork;
  readonly shapes: Scenario['shapes'];
}

const SERVICE = {
  holdsRequests: false,
  countsOpenRequests: false,
  identifiesMember: false,
  protectsOpenRequests: false,
};

/** A fleet whose other machine is a cluster. As in the real host, releases and the lease stay with the daemon. */
export function withCluster(
  at: ClusterWorld,
  instance: EngineInstance,
  given: EnginePorts,
  flaw: Partial<WorkloadPort>,
): FleetPorts {
  const { world, cluster, network, shapes } = at;
  const plain = fakeWorkload(
    world,
    instance,
    () => OUR_FLEET,
    (process, request) => {
      const isSingle = request.start === 'gated' || shapes[request.target]?.alone === true;
      if (world.machineOf(process.id) === RAVEN) cluster.create(process, request, isSingle);
    },
  );
  const workload = { ...setsOf(at, instance, plain), ...flaw };
  const route = { ...given.route, capabilities: SERVICE };
  const fleet = behindNetwork(world, network, shapes, { ...given, workload, route });
  const near = fleet.on('local');
  const subscribe: WorkloadPort['subscribe'] = (listener) => near.workload.subscribe(listener);
  const local = { ...given, channel: near.channel, workload: { ...plain, subscribe } };
  const far = { ...fleet.on(RAVEN), lease: given.lease, release: given.release };
  return { ...fleet, on: (name) => (name === RAVEN ? far : local) };
}

const handleOf = ({ process: { handle } }: SimulatedSet): WorkloadHandle => ({
  ...handle,
  driver: 'opaque',
  identity: { kind: 'opaque', instance: `run-${handle.identity.pid}` },
});

function setsOf({ world, cluster }: ClusterWorld, instance: EngineInstance, plain: WorkloadPort): WorkloadPort {
  const setOf = (activation: string): SimulatedSet => {
    const set = cluster.sets.get(activation);
    if (set === undefined) throw new Error(`${activation} never had a set`);
    return set;
  };
  const read = <T>(activation: string, take: (set: SimulatedSet) => T) =>
    instance.read(() => (setOf(activation).deleted === null ? seen(take(setOf(activation))) : absent));
  return {
    ...plain,
    capabilities: { provesAllProcessesGone: false, canGate: true, survivesReboot: true },
    async start(request) {
      const started = await plain.start(request);
      return started.ok ? ok(handleOf(setOf(started.value.activation))) : started;
    },
    async find(target, activation) {
      const found = await plain.find(target, activation);
      return found.kind === 'seen' ? seen(handleOf(setOf(activation))) : found;
    },
    observe: ({ activation }) =>
      read(activation, (set) => ({ ...set.process.observed, identity: handleOf(set).identity })),
    pods: (_target, activation) => read(activation, (set) => cluster.report(set)),
    scale: ({ activation }, count) =>
      instance.effect('scale', () => {
        cluster.scale(setOf(activation), count);
        return ok('scaled' as const);
      }),
    stop: ({ activation }) =>
      instance.effect('stop', (): StopAnswer => {
        cluster.delete(setOf(activation), 'idunn');
        const isLeft = setOf(activation).process.isTreeAlive;
        return isLeft ? { kind: 'parent-gone' } : { kind: 'gone', proof: 'tree-empty', forced: false };
      }),
    // A companion on a lost node runs on, and still reaches the database.
    async stopCompanions(...asked) {
      if (cluster.report(setOf(asked[0])).lost === undefined) await plain.stopCompanions?.(...asked);
      return ok('stopped');
    },
    retire: (_target, activation) =>
      instance.effect('retire', () => {
        world.spent.add(activation);
        world.ledger.note({ kind: 'retired', activation });
      }),
    subscribe(listener) {
      plain.subscribe(listener);
      cluster.changed = ({
        process: {
          activation: { target, activation },
        },
      }) => world.time.after(1, () => instance.deliver(() => listener({ kind: 'pods-changed', target, activation })));
    },
  };
}
