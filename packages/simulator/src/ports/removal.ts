import type { RemovalPort } from '@idunn/authority';
import { type Outcome, ok } from '@idunn/kernel';
import { OUR_FLEET } from '../world/sources.ts';
import type { World } from '../world/world.ts';
import type { EngineInstance } from './engine-instance.ts';
import { denied } from './false-replies.ts';

/** The simulated removal port. The only target files that the world models are activation directories. */
export function fakeRemoval(world: World, instance: EngineInstance): RemovalPort {
  const removeFiles = (target: string): Outcome<'erased'> => {
    for (const { activation } of [...world.activations.values()].filter((one) => one.target === target)) {
      if (world.processes.get(activation)?.isTreeAlive === true)
        throw new Error(`${activation} is removed while it lives`);
      world.spent.add(activation);
    }
    return ok('erased');
  };
  const removeState = (target: string): Outcome<'erased'> => {
    const { claim } = world.stateOf(target);
    if (claim === null || (claim.fleet === OUR_FLEET && claim.target === target)) world.states.delete(target);
    return ok('erased');
  };
  return {
    removeFiles: (target) => instance.effect('remove-files', () => removeFiles(target), { lies: { denied } }),
    removeState: (target) => instance.effect('remove-state', () => removeState(target), { lies: { denied } }),
  };
}
