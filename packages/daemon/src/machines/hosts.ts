import type { Host, LinuxRuntime, LocalHost } from '@idunn/host';
import { refusal, refused } from '@idunn/kernel';
import type { RemotePorts } from '@idunn/machine';
import type { PackageSource, ReleasePort } from '@idunn/release';
import type { DaemonContext } from '../context.ts';
import { retireSigners } from '../keys/retirement.ts';
import type { Agents } from './agents.ts';
import { remoteLogs } from './logs.ts';

/** The machines of the fleet. */
export interface Hosts {
  /** Always the same object for one machine. A name that no agent has means the daemon's own machine. */
  on(machine: string): Host;
  readonly local: LocalHost<LinuxRuntime>;
}

export function createHosts(
  context: DaemonContext,
  agents: Agents,
  local: Hosts['local'],
  packages: PackageSource,
): Hosts {
  const { machine } = context;
  const made = new Map<RemotePorts, Host>();
  /** Inherits from the remote ports, because their optional members are getters that follow the agent's greeting. */
  const hostOver = (name: string, remote: RemotePorts): Host =>
    Object.create(remote, {
      release: {
        value: releaseOn(
          local.release,
          packages,
          remote,
          async () => remote.keys && retireSigners(context, name, remote.keys),
        ),
      },
      logs: { value: remoteLogs(remote, machine.ids) },
    });
  return {
    local,
    on(name) {
      const remote = agents.at(name);
      if (remote === null) return local;
      const host = made.get(remote) ?? hostOver(name, remote);
      made.set(remote, host);
      return host;
    },
  };
}

/** The daemon plans and the agent builds. */
const releaseOn = (
  own: ReleasePort,
  { store }: PackageSource,
  { release }: RemotePorts,
  beforeCollect: () => Promise<void>,
): ReleasePort => ({
  ...own,
  materialize: (...asked) => release.materialize(...asked),
  installed: (digest) => release.installed(digest),
  check: async (digest, added, signal) =>
    (await release.check?.(digest, added, signal)) ??
    refused(refusal('agent-too-old', 'The agent of its machine is too old for that.')),
  async seal(plan, signal, progress) {
    const sealed = await release.seal(plan, signal, progress);
    if (sealed.ok && plan.package !== undefined) {
      await store.open(plan.package.digest);
      await store.usedElsewhere(plan.package.digest, sealed.value.release);
    }
    return sealed;
  },
  async collect(keep, before) {
    await beforeCollect();
    await release.collect(keep, async (digest, sealed) => {
      const isAgreed = (await before?.(digest, sealed)) ?? true;
      if (isAgreed) await store.goneElsewhere(digest);
      return isAgreed;
    });
  },
});
