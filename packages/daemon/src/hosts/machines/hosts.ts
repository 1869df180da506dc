import { type AnyPlan, planDigest, type SealedRelease } from '@idunn/config';
import type { Host, LocalHost } from '@idunn/host';
import { type Digest, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { RemotePorts } from '@idunn/machine';
import { type PackageSource, type ReleasePort, releaseDirectory, withAllFiles } from '@idunn/release';
import type { DaemonContext } from '../../core/context.ts';
import { retireSigners } from '../../core/keys/retirement.ts';
import { whoseLog } from '../../monitoring/logs/whose-log.ts';
import type { Clusters } from '../clusters/clusters.ts';
import type { Agents } from './agents.ts';
import { remoteLogs } from './logs.ts';
import { tryProjectsOn } from './projects.ts';
import { asRefused } from './refusals.ts';
import { type Transfers, transfersTo, type UploadSources } from './transfers.ts';

/** The machines of the fleet. */
export interface Hosts {
  /** A name that no agent and no cluster has means the daemon's own machine. */
  on(machine: string): Host;
  /** The ports that only an agent has. `null` for any other machine. */
  agentOf(machine: string): RemotePorts | null;
  readonly local: LocalHost;
  readonly clusters: Clusters;
  /** Whether a machine's builds, secrets and state root are on the daemon's own. A cluster's are. */
  hasFilesHere(machine: string): boolean;
  /** A record with every file of its long lists. On this machine, the files themselves may have changed. */
  withLists(plan: AnyPlan, release: SealedRelease): Promise<Outcome<SealedRelease>>;
  /** Passes `use` a directory with the files of a release. Those on another machine are copied here for that time. */
  withFiles<T>(plan: AnyPlan, release: SealedRelease, use: (root: string) => Promise<Outcome<T>>): Promise<Outcome<T>>;
}

export function createHosts(
  context: DaemonContext,
  agents: Agents,
  clusters: Clusters,
  local: Hosts['local'],
  stores: UploadSources & { readonly packages: PackageSource },
): Hosts {
  const { machine, directories } = context;
  const made = new Map<RemotePorts, Host>();
  /** Inherits from the remote ports, because their optional members are getters that follow the agent's greeting. */
  const hostOver = (name: string, remote: RemotePorts): Host =>
    Object.create(remote, {
      release: {
        value: releaseOn(
          local.release,
          stores.packages,
          remote,
          async () => remote.keys && retireSigners(context, name, remote.keys),
          transfersTo(context, stores, remote),
        ),
      },
      tryProjects: { value: () => tryProjectsOn(context, name, remote) },
      logs: { value: remoteLogs(remote, machine.ids, whoseLog(context.store)) },
    });
  return {
    local,
    clusters,
    agentOf: (name) => agents.at(name),
    hasFilesHere: (name) => context.machines.entry(name) === null,
    async withLists(plan, release) {
      if (release.longLists === undefined) return ok(release);
      const remote = agents.at(plan.machine);
      if (remote !== null) return remote.release.installed(release.release).catch(asRefused);
      const whole = await withAllFiles(releaseDirectory(directories.releases, release.release), release);
      // Without a list, the check says what is wrong with the release.
      return whole === null ? local.release.installed(release.release) : ok(whole);
    },
    withFiles(plan, release, use) {
      const remote = agents.at(plan.machine);
      if (remote === null) return use(releaseDirectory(directories.releases, release.release));
      return transfersTo(context, stores, remote).download(plan, release, use).catch(asRefused);
    },
    on(name) {
      const cluster = clusters.at(name);
      if (cluster !== null) return cluster;
      const remote = agents.at(name);
      if (remote === null) return local;
      const host = made.get(remote) ?? hostOver(name, remote);
      made.set(remote, host);
      return host;
    },
  };
}

/** The daemon plans and the agent builds. */
function releaseOn(
  own: ReleasePort,
  { store }: PackageSource,
  { release, link }: RemotePorts,
  beforeCollect: () => Promise<void>,
  transfers: Transfers,
): ReleasePort {
  /** For each target, the plan whose uploads the agent has. A restarted agent must be prepared again. */
  const uploaded = new Map<string, Digest>();
  link.onStanding(() => uploaded.clear());
  return {
    ...own,
    async materialize(plan, signal, progress) {
      const sent = await transfers.upload(plan, signal, progress);
      if (!sent.ok) return sent;
      uploaded.set(plan.target, planDigest(plan));
      return release.materialize(plan, signal, progress);
    },
    installed: (digest) => release.installed(digest),
    check: async (digest, added, signal) =>
      (await release.check?.(digest, added, signal)) ??
      refused(refusal('agent-too-old', 'The agent of its machine is too old for that.')),
    async seal(plan, signal, progress) {
      const isUploaded = uploaded.get(plan.target) === planDigest(plan);
      uploaded.delete(plan.target);
      const sent = isUploaded ? ok(null) : await transfers.upload(plan, signal, progress);
      const sealed = sent.ok ? await release.seal(plan, signal, progress) : sent;
      if (sealed.ok) await transfers.forget(plan);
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
  };
}
