// What the binding of a project needs from the machine that will run it.
import { join } from 'node:path';
import { addressName, type BindingDocument, PROJECT_STORE } from '@idunn/config';
import { dataDirectoryOf, freePort, stateRootOf } from '@idunn/init';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { RemotePorts } from '@idunn/machine';
import { usedAddresses } from '@idunn/release';
import { builtLast } from '../../deploy/verify/dossier.ts';
import { projectsOn } from '../../hosts/machines/projects.ts';
import { asRefused } from '../../hosts/machines/refusals.ts';
import { makeStateDirectories } from '../new-service/add.ts';
import type { DraftDeps } from '../new-service/draft.ts';

const PORTS = { from: 8_080, count: 200, last: 65_535 };

type Deps = Pick<DraftDeps, 'context' | 'drivers'>;

export interface ProjectMachine {
  /** Where a new project would keep its data. Refused unless the machine can run it. */
  proposeRoot(): Promise<Outcome<string>>;
  createRoot(root: string): Promise<Outcome<unknown>>;
  /** The first port from this one on that no service or other program has. The services of `ignored` do not count. */
  freePort(from?: number, ignored?: readonly BindingDocument[]): Promise<number>;
  /** Deletes the commits that were sent to the machine for a project whose first `up` was abandoned. */
  forgetDraft(): Promise<unknown>;
}

/** Returns the calls to a project's machine. On a machine with an agent, they throw while the agent does not answer. */
export function projectMachine(deps: Deps, target: string, node: string): ProjectMachine {
  const remote = deps.drivers.hosts.agentOf(node);
  return remote === null ? ownMachine(deps, target, node) : agentMachine(deps, target, node, remote);
}

function ownMachine({ context: { fleet, machine }, drivers }: Deps, target: string, node: string): ProjectMachine {
  return {
    async proposeRoot() {
      if (node !== machine.name) {
        const remedy = `idunn machine list shows the machines. To add this one, run idunn machine add ${node}.`;
        return refused(refusal('machine-name-unknown', `No machine with an agent is called ${node}.`, { remedy }));
      }
      const engine = await drivers.hosts.local.tryProjects();
      if (engine.kind !== 'usable') {
        const reason = `${target} cannot run here as a Compose project: ${engine.because}`;
        return refused(refusal('driver-unavailable', reason, { remedy: engine.remedy }));
      }
      return ok(stateRootOf(await dataDirectoryOf(fleet.directory, machine.user.uid === 0), target));
    },
    createRoot: (root) => makeStateDirectories([root, join(root, PROJECT_STORE.path)]).then(ok),
    freePort: (from, ignored) =>
      freePort(
        join(fleet.directory, 'bindings'),
        from,
        ignored?.map(({ document }) => document.file),
      ),
    forgetDraft: async () => null,
  };
}

function agentMachine({ context }: Deps, target: string, node: string, remote: RemotePorts): ProjectMachine {
  return {
    async proposeRoot() {
      const projects = projectsOn(context, node, remote);
      return projects.ok ? projects.value.proposeRoot(target) : projects;
    },
    async createRoot(root) {
      const projects = projectsOn(context, node, remote);
      return projects.ok ? projects.value.createRoot(target, root) : projects;
    },
    async freePort(from = PORTS.from, ignored = []) {
      const used = await usedAddresses(context.fleet.last.fleet, node, {
        served: (one) => builtLast(context.store, one),
        isRemoved: async (one) => ignored.some(({ binding }) => binding.target === one),
      });
      const nothing = { interpreters: [], programs: [], secrets: [], directories: [], mounts: [], users: [] };
      for (let port = from; port < from + PORTS.count && port <= PORTS.last; port++) {
        if (used.some(({ listen }) => listen.port === port)) continue;
        const address = { host: '127.0.0.1', port };
        const { barred } = await remote.host.look({ target, ...nothing, listen: [address] });
        if (!barred?.[addressName(address)]) return port;
      }
      return from;
    },
    // A silent machine keeps the commit, which the next attempt can use.
    forgetDraft: async () => remote.projects?.forgetDraft(target).catch(asRefused),
  };
}
