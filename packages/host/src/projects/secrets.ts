import { lastKeptValues } from '@idunn/drivers';
import type { PortableHost } from '../host.ts';
import type { HostOptions } from '../options.ts';

/**
 * The secrets of the projects that run or start, by target. A new agent needs them without a call from the daemon: it
 * finishes their starts, and redacts their logs.
 */
export async function secretsOfProjects(
  { directories }: Pick<HostOptions, 'directories'>,
  { workload, containers }: PortableHost,
): Promise<ReadonlyMap<string, Map<string, Buffer>>> {
  const launched = await workload.launched?.();
  const launches = launched?.kind === 'seen' ? launched.value.filter(({ target }) => containers.has(target)) : [];
  const secrets = new Map<string, Map<string, Buffer>>();
  for (const [target, own] of Map.groupBy(launches, (one) => one.target)) {
    const activations = own.map(({ activation }) => activation);
    secrets.set(target, await lastKeptValues(directories.runtime, activations));
  }
  return secrets;
}
