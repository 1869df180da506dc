// Builds with Podman or with Docker's classic builder. Unlike BuildKit, both enforce limits and a list of hosts.

import type { DockerfileGrant } from '@idunn/config';
import type { Outcome } from '@idunn/kernel';
import { tarOf } from '@idunn/release/tar';
import type { BuildOrder } from './builder.ts';
import { addContext, addDockerfile, BUILD_FILE, IGNORE_FILES } from './context.ts';
import { type Built, engineBuild } from './engine-build.ts';

export interface Anchoring extends Pick<DockerfileGrant, 'network' | 'limits'> {
  readonly isPodman: boolean;
  /** The helper container that `startAnchor` started. The build's commands can join its namespaces. */
  readonly anchor: { readonly name: string; readonly pid: number };
}

const secretFile = (index: number): string => `.idunn-secret-${index}`;

export function buildAnchored(
  socket: string,
  { order, ...anchoring }: Anchoring & { readonly order: BuildOrder },
  signal: AbortSignal,
  write: (text: string) => void,
): Promise<Outcome<Built>> {
  const { secrets, dockerfile, args } = order;
  const context = tarOf(async (add) => {
    await addContext(add, order, (name) => name === BUILD_FILE || IGNORE_FILES.includes(name));
    // Secrets travel as files, which Podman moves out of the context before it builds. The classic builder has no
    // secret mounts.
    for (const [index, value] of [...secrets.values()].entries())
      await add({ name: secretFile(index), mode: 0o600 }, value);
    await addDockerfile(add, dockerfile);
  });
  const secretOptions = [...secrets.keys()].map((id, index) => `id=${id},src=${secretFile(index)}`);
  const query = {
    ...confiningOptions(anchoring, order.network),
    ...(secretOptions.length > 0 && { secrets: JSON.stringify(secretOptions) }),
    buildargs: JSON.stringify(args),
  };
  return engineBuild(socket, context, query, signal, write);
}

/** The build parameters that enforce the network and limits. Podman ignores Docker's `networkmode`. */
export function confiningOptions(
  { network, limits: { memoryBytes, cpuMillis }, isPodman, anchor }: Anchoring,
  plainNetwork: BuildOrder['network'],
): Readonly<Record<string, string>> {
  const limitOptions = {
    ...(memoryBytes === null ? {} : { memory: String(memoryBytes), memswap: String(memoryBytes) }),
    ...(cpuMillis === null ? {} : { cpuperiod: '100000', cpuquota: String(cpuMillis * 100) }),
  };
  if (isPodman) {
    const anchorNamespace = (Name: string, file: string) => ({ Name, Path: `/proc/${anchor.pid}/ns/${file}` });
    const networkNamespace = network === 'host' ? { Name: 'network', Host: true } : anchorNamespace('network', 'net');
    return { ...limitOptions, nsoptions: JSON.stringify([networkNamespace, anchorNamespace('pid', 'pid')]) };
  }
  return {
    ...limitOptions,
    networkmode: network === null || network === 'host' ? plainNetwork : `container:${anchor.name}`,
  };
}
