import assert from 'node:assert/strict';
import type { TransactionResult, WorkloadPort } from '@idunn/authority';
import { ownFaults } from '../../checkers/check.ts';
import type { Violation } from '../../checkers/types.ts';
import { RAVEN, RavenNetwork } from '../../machines/testing/link.ts';
import { Scaling, type ScalingCommand } from '../../scaling.ts';
import { OVERLAPPING, POSTGRES, type Scenario } from '../../scenario.ts';
import type { Broken } from '../../simulation.ts';
import type { TargetShape } from '../../world/sources.ts';
import { checkCluster } from './checkers.ts';
import { SimulatedCluster } from './cluster.ts';
import { type ClusterWorld, withCluster } from './host.ts';

export const WEB: TargetShape = { stores: 0, routed: true, attended: true, replicas: 3, machine: RAVEN };
export const SINGLE: TargetShape = { ...WEB, replicas: 1, alone: true };
export const EXCLUSIVE: TargetShape = { ...POSTGRES, machine: RAVEN };
export const SHARED: TargetShape = { ...WEB, ...OVERLAPPING };
export const WITH_WORKER: TargetShape = { ...SHARED, worker: 'restart-process' };

export type BrokenCluster = Broken & { readonly workload?: Partial<WorkloadPort> };
export type ClusterRun = Awaited<ReturnType<typeof serving>>;

/** A target that serves `good/1`, with the hands of its operator. */
export async function serving(shape: TargetShape, scenario: Partial<Scenario> = {}, broken: BrokenCluster = {}) {
  const shapes = { app: shape };
  let made: ClusterWorld | undefined;
  const hosts: Broken['hosts'] = (ports, world, instance) => {
    made ??= {
      world,
      shapes,
      cluster: new SimulatedCluster(world),
      network: new RavenNetwork(world, scenario.cuts ?? []),
    };
    return withCluster(made, instance, ports, broken.workload ?? {});
  };
  // An even seed: no set goes down with the daemon that has just created it.
  const operator = new Scaling({ seed: 2, ...scenario, shapes }, { ...broken, hosts });
  const { simulation: sim } = operator;
  const at = made ?? assert.fail();
  const { cluster, world } = at;
  async function run(command: ScalingCommand): Promise<TransactionResult> {
    cluster.isCommanded = true;
    const result = await operator.resultOf(await operator.give(command));
    cluster.isCommanded = false;
    return result;
  }
  await run({ kind: 'up', ref: 'good/1' });
  await sim.pass(100);
  return {
    ...at,
    shapes,
    sim,
    operator,
    run,
    first: () => [...cluster.sets.values()][0] ?? assert.fail('no set'),
    incidents: () => sim.engine?.incidents().map(({ code }) => code),
    /** The ref behind the Service, and its ready pods. */
    served(): string {
      const { selected: set } = cluster;
      return set ? `${set.process.ref} x${cluster.report(set).pods.filter(({ ready }) => ready).length}` : 'nothing';
    },
    /** Ends every fault, and checks the whole run. */
    async violations(): Promise<readonly Violation[]> {
      await sim.pass(1_000);
      cluster.heal();
      await sim.pass(8_000);
      return [...checkCluster(at, sim.told), ...ownFaults({ world, faults: sim.faults })];
    },
  };
}
