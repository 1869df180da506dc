import assert from 'node:assert/strict';
import type { TransactionResult } from '@idunn/authority';
import { ownFaults } from '../../checkers/check.ts';
import { Scaling, type ScalingCommand } from '../../scaling.ts';
import { GATED, type Scenario } from '../../scenario.ts';
import type { Broken } from '../../simulation.ts';
import type { SimulatedProject } from '../../world/project-plan.ts';
import type { TargetShape } from '../../world/sources.ts';
import { SimulatedContainers } from './containers.ts';
import { type ProjectWorld, withContainers } from './host.ts';
import { SimulatedOldProject } from './old-project.ts';

export type ProjectRun = ReturnType<typeof projectRun>;

/** A project that has not been deployed yet, with the hands of its operator. */
export function projectRun(
  project: SimulatedProject,
  scenario: Partial<Scenario> = {},
  broken: Broken = {},
  shape: Partial<TargetShape> = {},
) {
  let made: ProjectWorld | undefined;
  let old: SimulatedOldProject | undefined;
  const hosts: Broken['hosts'] = (ports, world, instance) => {
    made ??= { world, project, containers: new SimulatedContainers(world, project) };
    old ??= project.takeOver && new SimulatedOldProject(made);
    const own = made.containers.jobs.around(
      instance,
      withContainers(made, instance, { ...ports, ...broken.ports?.(ports) }),
    );
    const local = old?.around(instance, own) ?? own;
    return { ...local, on: () => local, machineOf: () => 'local' };
  };
  // An even seed: no launch goes down with the daemon that has just made it.
  const operator = new Scaling({ seed: 2, ...scenario }, { ...broken, hosts }, { ...GATED, ...shape, project });
  const { simulation: sim } = operator;
  const { world, containers } = made ?? assert.fail();
  return {
    world,
    containers,
    sim,
    run: async (command: ScalingCommand): Promise<TransactionResult> => operator.resultOf(await operator.give(command)),
    until: <T>(ask: () => Promise<T | null>): Promise<T> => operator.until(ask),
    /** The ref of each website that runs, and the other containers. */
    running(): string {
      const websites = [...world.processes.values()].filter(({ alive, gate }) => alive && gate === 'passed');
      return [
        ...[...websites, ...containers.further].map(({ ref }) => ref),
        ...containers.running.toSorted(),
        ...(old?.isRunning ? ['old'] : []),
      ].join(' ');
    },
    /** The containers that Docker still has stopped, and how often the database lost its own files. */
    inDocker: () => ({
      stopped: containers.stopped.toSorted(),
      replacedDatabases: containers.created.filter((service) => service === 'database').slice(1).length,
    }),
    /** How often the last website that ran has ended. */
    gaps(): number {
      const websites = new Set<string>();
      let gaps = 0;
      for (const entry of world.ledger.entries) {
        if (entry.kind === 'ran') websites.add(entry.activation);
        if (entry.kind === 'ended' && websites.delete(entry.activation) && websites.size === 0) gaps += 1;
      }
      return gaps;
    },
    violations: (): readonly string[] => [
      ...containers.violations,
      ...ownFaults({ world, faults: sim.faults }).map(({ detail }) => detail),
    ],
  };
}
