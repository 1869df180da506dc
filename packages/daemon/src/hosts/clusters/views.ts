import type { DoctorCheck, TargetMachine } from '@idunn/client';
import type { ClusterHost } from '@idunn/host';
import type { Clock } from '@idunn/kernel';
import type { DaemonContext } from '../../core/context.ts';
import type { Clusters } from './clusters.ts';
import { clusterUses } from './uses.ts';

/** A cluster as the `machine` of a target's status. */
export function clusterState(name: string, { link }: ClusterHost, clock: Clock): TargetMachine {
  const linkState = link.standing();
  if (linkState.kind !== 'silent')
    return { name, state: linkState.kind, silentSince: null, cluster: { problem: null } };
  // Whole seconds, so that the two clocks' jitter does not look like a change to the live status.
  const sinceMs = Math.floor((clock.wallMs() - clock.monotonicMs() + linkState.sinceMs) / 1_000) * 1_000;
  const cluster = { problem: linkState.because ?? null };
  return { name, state: 'silent', silentSince: new Date(sinceMs).toISOString(), cluster };
}

/** The lines of `idunn doctor` for each cluster that fleet.toml or a running target names. */
export async function clusterChecks(context: DaemonContext, clusters: Clusters): Promise<readonly DoctorCheck[]> {
  const configured = [...((await context.fleet.read()).fleet.clusters?.keys() ?? [])];
  const bad = (name: string, detail: string, remedy: string): DoctorCheck[] => [
    { check: `cluster ${name}`, verdict: 'bad', detail, remedy },
  ];
  const tried = configured.map(async (name): Promise<readonly DoctorCheck[]> => {
    const [host, pinned] = [clusters.at(name), clusters.whyPinned(name)];
    if (host === null || context.machines.entry(name) !== null) {
      return bad(name, 'a machine has the same name', `Give [cluster.${name}] in fleet.toml another name.`);
    }
    if (pinned !== null) return bad(name, pinned.reason, pinned.remedy);
    const [hostChecks, linkState] = [await host.checks(), host.link.standing()];
    const because = linkState.kind === 'silent' ? linkState.because : undefined;
    if (because === undefined || hostChecks.some(({ verdict }) => verdict === 'bad')) return hostChecks;
    return [...hostChecks, ...bad(name, because, 'Idunn tries to connect every few seconds. Run idunn doctor again.')];
  });
  const checks = (await Promise.all(tried)).flat();
  for (const [name, { running }] of await clusterUses(context)) {
    if (configured.includes(name) || running.length === 0) continue;
    const detail = `it has left fleet.toml, and may still run ${running.join(', ')}`;
    const remedy = `Put [cluster.${name}] back. If it is gone for good, run idunn machine remove ${name} --destroyed.`;
    checks.push(...bad(name, detail, remedy));
  }
  return checks;
}
