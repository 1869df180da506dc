import type { RemovalPort } from '@idunn/authority';
import { type Outcome, ok } from '@idunn/kernel';
import type { World } from '../world/world.ts';
import { denied } from './lies.ts';
import type { Life } from './life.ts';

/** Of a target's files the simulated world has only activation directories. Its stores are never deleted. */
export function fakeRemoval(world: World, life: Life): RemovalPort {
  const removeFiles = (target: string): Outcome<'erased'> => {
    for (const { activation } of [...world.activations.values()].filter((one) => one.target === target)) {
      if (world.processes.get(activation)?.treeLives === true)
        throw new Error(`${activation} is removed while it lives`);
      world.spent.add(activation);
    }
    return ok('erased');
  };
  return {
    removeFiles: (target) => life.effect('remove-files', () => removeFiles(target), { lies: { denied } }),
    removeState: () => Promise.reject(new Error('no scenario deletes a state')),
  };
}
