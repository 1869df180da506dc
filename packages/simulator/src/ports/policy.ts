import type { EnginePorts } from '@idunn/authority';
import { absent, seen, unknown } from '@idunn/kernel';
import type { Scenario } from '../scenario.ts';
import { digestOf } from '../world/sources.ts';
import type { World } from '../world/world.ts';

/** The policies of the targets whose shapes have stages. A world without any has no such port. */
export function fakePolicies(world: World, shapes: Scenario['shapes']): Pick<EnginePorts, 'policies'> {
  if (Object.values(shapes).every(({ rollout }) => rollout === undefined)) return {};
  return {
    policies: {
      read: async (target) => {
        const rollout = shapes[target]?.rollout;
        if (rollout === undefined) return absent;
        if (world.unreadable.has(`policy ${target}`)) return unknown('permission denied');
        return seen({ name: target, digest: digestOf(JSON.stringify(rollout)), rollout, trust: undefined });
      },
      subscribe: () => () => undefined,
    },
  };
}
