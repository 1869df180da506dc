// Freezes the containers of a service with a recipe, as those of a project are frozen.
import type { WhileFrozen } from '@idunn/stores';
import type { ContainerEngine } from '../../runtime/containers/engine.ts';
import { serviceContainers } from '../../runtime/containers/kept.ts';
import { whileFrozen } from './freeze.ts';
import { controlOf, type Freezable } from './freezer.ts';

/** `runtime` is the fleet's runtime directory. A service without a running container has no freezer. */
export async function freezerOf(engine: ContainerEngine, runtime: string, target: string): Promise<WhileFrozen | null> {
  async function running(): Promise<readonly Freezable[] | null> {
    const found = await serviceContainers(engine, { 'idunn.runtime': runtime }, target);
    if (!found.ok) return null;
    return found.value
      .filter(({ State }) => State.Status === 'running')
      .map(({ Id: id, State }) => ({ id, service: target, pid: State.Pid, control: controlOf(State.Pid, id) }));
  }

  const containers = await running();
  if (!containers?.length) return null;
  return async (limitMs, work) => {
    const { isWhole, result } = await whileFrozen({ socket: engine.socket, containers, limitMs }, work);
    // A container that has started meanwhile, such as a job's, may have written.
    const isSame = (await running())?.every(({ id }) => containers.some((one) => one.id === id)) === true;
    return { isWhole: isWhole && isSame, result };
  };
}
