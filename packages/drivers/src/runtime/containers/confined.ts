import { readFileSync } from 'node:fs';
import type { ContainerContract } from '@idunn/config';
import { type Refusal, refusal } from '@idunn/kernel';
import { isMapped, RANGE_IDS } from '@idunn/system/user/id-range';
import type { ManagedStart } from '../supervisor/manager.ts';
import type { ContainerSpec, EngineSecurity } from './model.ts';

export interface ContainerGrants {
  /** `none`, `host`, or the name of a Docker or Podman network. */
  readonly network: string;
  readonly mounts: readonly { readonly source: string; readonly destination: string; readonly writable: boolean }[];
  readonly devices: readonly string[];
  readonly limits: {
    readonly memoryBytes?: number | null;
    readonly processes?: number | null;
    readonly openFiles?: number | null;
    readonly cpuMillis?: number | null;
  };
}

const CPU_PERIOD_MICROSECONDS = 100_000;

/** The settings of a container that gets only what is granted, and that Docker or Podman never restarts. */
export function confined({ network, mounts, devices, limits }: ContainerGrants): ContainerSpec['HostConfig'] {
  const { memoryBytes = null, processes = null, openFiles = null, cpuMillis = null } = limits;
  return {
    NetworkMode: network,
    ReadonlyRootfs: true,
    CapDrop: ['ALL'],
    // Labels are disabled, because SELinux denies a labelled container the machine's files. Relabelling those would
    // change the system's libraries and the operator's directories, and would still not open Idunn's sockets. Without
    // SELinux the option does nothing.
    SecurityOpt: ['no-new-privileges', ...(mounts.length === 0 ? [] : ['label=disable'])],
    RestartPolicy: { Name: 'no' },
    Tmpfs: { '/tmp': 'rw,exec,nosuid,nodev,mode=1777' },
    Mounts: mounts.map(({ source, destination, writable }) => ({
      Type: 'bind',
      Source: source,
      Target: destination,
      ReadOnly: !writable,
    })),
    Devices: devices.map((path) => ({ PathOnHost: path, PathInContainer: path, CgroupPermissions: 'rw' })),
    ...(memoryBytes === null ? {} : { Memory: memoryBytes, MemorySwap: memoryBytes }),
    ...(processes === null ? {} : { PidsLimit: processes }),
    ...(openFiles === null ? {} : { Ulimits: ulimits(openFiles) }),
    ...(cpuMillis === null
      ? {}
      : { CpuPeriod: CPU_PERIOD_MICROSECONDS, CpuQuota: (cpuMillis * CPU_PERIOD_MICROSECONDS) / 1_000 }),
  };
}

/**
 * Grants what an image needs to start as root and drop to a user: setuid programs, and the container engine's default
 * capabilities. The capabilities to forge packets, make devices and set file capabilities stay dropped.
 */
export function withRoot(granted: ContainerSpec['HostConfig'], firstId: number): ContainerSpec['HostConfig'] {
  const ids = `0:${firstId}:${RANGE_IDS}`;
  return {
    ...granted,
    CapDrop: ['NET_RAW', 'MKNOD', 'SETFCAP'],
    SecurityOpt: granted.SecurityOpt.filter((option) => option !== 'no-new-privileges'),
    // Unless / is a shared mount, Podman cannot unmount the /dev/shm that it made for a container with mapped ids. So
    // this turns that mount off, and /dev/shm is a plain tmpfs instead.
    IpcMode: 'none',
    // Docker's API has no field for an id mapping, so it goes into Podman's `auto` mode. That mode allocates no further
    // ids if the given mapping covers the whole size.
    ...(isMapped(firstId) && { UsernsMode: `auto:uidmapping=${ids},gidmapping=${ids},size=${RANGE_IDS}` }),
  };
}

/** Adds the binding's capabilities. Podman refuses one that is both added and dropped. */
export function withCapabilities(
  granted: ContainerSpec['HostConfig'],
  names: readonly string[] = [],
): ContainerSpec['HostConfig'] {
  if (names.length === 0) return granted;
  const dropped = granted['CapDrop'] as readonly string[];
  return { ...granted, CapAdd: names, CapDrop: dropped.filter((name) => !names.includes(name)) };
}

/**
 * Docker sets no ambient capabilities, so any user but root loses them at the first exec. A file's capabilities need
 * `no-new-privileges` to be off, and a setuid program could then become root. So both ways need the grant of root.
 * A copy may do without its capabilities.
 */
export function whyNoCapabilities(
  { capabilities = [], isolation, request: { target } }: ManagedStart<ContainerContract>,
  { isPodman }: Pick<EngineSecurity, 'isPodman'>,
  hasRoot: boolean,
): Refusal | null {
  if (capabilities.length === 0 || isolation !== undefined || isPodman || hasRoot) return null;
  const names = capabilities.join(', ');
  const reason = `Docker cannot give ${names} to ${target}, because its container has no root user.`;
  const fileCapabilities = capabilities.map((name) => `cap_${name.toLowerCase()}`).join(',');
  const remedy =
    `Run idunn up ${target} --allow-root. If the image has a USER other than root, first add ` +
    `RUN setcap ${fileCapabilities}+ep PROGRAM before that line of its Dockerfile. ` +
    'Or use Podman, which needs neither. Or take grants out of [workload] in the binding.';
  return refusal('driver-cannot-confine', reason, { remedy });
}

/**
 * Limits open files, and sets the process limit too. Given only one limit, Podman would raise the process limit to its
 * own maximum, which some machines forbid.
 */
function ulimits(openFiles: number): readonly object[] {
  const own = /^Max processes +\S+ +(\d+)/m.exec(readFileSync('/proc/self/limits', 'utf8'))?.[1];
  const processes = Math.min(Number(own ?? Infinity), Number(readFileSync('/proc/sys/kernel/pid_max', 'utf8')));
  return [
    { Name: 'nofile', Soft: openFiles, Hard: openFiles },
    { Name: 'nproc', Soft: processes, Hard: processes },
  ];
}
