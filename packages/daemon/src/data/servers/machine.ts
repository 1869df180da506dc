// What a new server needs from the machine of its app.
import { readdir } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { type Binding, refusedCell } from '@idunn/config';
import { dataDirectoryOf, freePort, stateRootOf } from '@idunn/init';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { DraftDeps } from '../../apps/new-service/draft.ts';
import { projectMachine } from '../../apps/project-binding/machine.ts';
import { prepareMachines } from '../../hosts/machines/prepare.ts';
import { notAttached, placesOfMachine } from '../../hosts/machines/refusals.ts';
import { tooOldFor } from '../../hosts/machines/too-old.ts';

type Deps = Pick<DraftDeps, 'context' | 'drivers'>;

export interface ServerMachine {
  /** The name of a machine with an agent. Its users and directories are not the daemon's to create. */
  readonly node?: string;
  readonly isRoot: boolean;
  rootOf(target: string): string;
  freePort(from: number): Promise<number>;
  hasFilesIn(directory: string): Promise<boolean>;
}

export async function serverMachine(
  deps: Deps,
  { target: app, node, state }: Binding,
): Promise<Outcome<ServerMachine>> {
  const { fleet, machine } = deps.context;
  const isRoot = machine.user.uid === 0;
  const data = await dataDirectoryOf(fleet.directory, isRoot);
  const localMachine: ServerMachine = {
    isRoot,
    rootOf: (target) => stateRootOf(data, target),
    freePort: (from) => freePort(join(fleet.directory, 'bindings'), from),
    hasFilesIn: async (directory) => (await readdir(directory).catch(() => [])).length > 0,
  };

  if (node === machine.name) return ok(localMachine);
  const remote = deps.drivers.hosts.agentOf(node);
  if (remote === null || refusedCell('server', placesOfMachine(deps.context, node)) !== null) {
    const reason = `${app} runs on ${node}, and a server needs the daemon’s machine or an agent on Linux.`;
    return refused(refusal('feature-not-yet-supported', reason, { remedy: 'Use a hosted server.' }));
  }
  if (remote.link.standing().kind !== 'attached') return refused(notAttached(node));
  const agent = await remote.setup?.describe();
  if (agent === undefined) return refused(tooOldFor(node, 'a server'));

  const usualRoot = (target: string): string =>
    agent.isRoot ? localMachine.rootOf(target) : join(agent.dataDirectory, target);
  return ok({
    node,
    isRoot: agent.isRoot,
    rootOf: (target) => (agent.isRoot && state ? join(dirname(state.root), target) : usualRoot(target)),
    // The search begins at a port that no other service of the fleet has, so that the app can move.
    freePort: async (from) => projectMachine(deps, app, node).freePort(await localMachine.freePort(from)),
    hasFilesIn: async (directory) => (await remote.upkeep.realPaths(app, [directory]))[0] !== null,
  });
}

/** Creates a service's new state root on its agent's machine. Refused while the owner has not allowed all it needs. */
export async function prepareOnAgent({ context, drivers }: Deps, target: string, remedy: string) {
  const machine = context.fleet.last.fleet.bindings.get(target)?.binding.node ?? context.machine.name;
  const prepared = await prepareMachines(context, drivers.hosts, { services: [target], machine });
  if (!prepared.ok || prepared.value.machines.length === 0) return prepared;
  return refused(refusal('agent-not-granted', `The owner of ${machine} has not allowed ${target}.`, { remedy }));
}
