import { readFileSync } from 'node:fs';
import { isMapped, RANGE_IDS } from '@idunn/system/user/id-range';
import type { ContainerSpec } from './model.ts';

export interface ContainerGrants {
  /** `none`, `host`, or the name of one of the engine's networks. */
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

/** The settings of a container that gets only what is granted and that the engine never restarts. */
export function confined({ network, mounts, devices, limits }: ContainerGrants): ContainerSpec['HostConfig'] {
  const { memoryBytes = null, processes = null, openFiles = null, cpuMillis = null } = limits;
  return {
    NetworkMode: network,
    ReadonlyRootfs: true,
    CapDrop: ['ALL'],
    // SELinux denies a labelled container the machine's files. Relabelling them would change the system's libraries and
    // the operator's directories, and would still not open Idunn's sockets. Without SELinux the option does nothing.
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
 * What an image needs to start as root and drop to a user: setuid programs, and the engine's default capabilities.
 * Those to forge packets, make devices and give files capabilities are left out.
 */
export function withRoot(granted: ContainerSpec['HostConfig'], firstId: number): ContainerSpec['HostConfig'] {
  const ids = `0:${firstId}:${RANGE_IDS}`;
  return {
    ...granted,
    CapDrop: ['NET_RAW', 'MKNOD', 'SETFCAP'],
    SecurityOpt: granted.SecurityOpt.filter((option) => option !== 'no-new-privileges'),
    // Where / is no shared mount, Podman cannot unmount its /dev/shm after a mapped container. So that has a tmpfs.
    IpcMode: 'none',
    // Docker's API has no field for a mapping. Podman's `auto` allocates nothing if the given one has the whole size.
    ...(isMapped(firstId) && { UsernsMode: `auto:uidmapping=${ids},gidmapping=${ids},size=${RANGE_IDS}` }),
  };
}

/** Given one limit, Podman raises that of processes to its own maximum, which not every machine lets it do. */
function ulimits(openFiles: number): readonly object[] {
  const own = /^Max processes +\S+ +(\d+)/m.exec(readFileSync('/proc/self/limits', 'utf8'))?.[1];
  const processes = Math.min(Number(own ?? Infinity), Number(readFileSync('/proc/sys/kernel/pid_max', 'utf8')));
  return [
    { Name: 'nofile', Soft: openFiles, Hard: openFiles },
    { Name: 'nproc', Soft: processes, Hard: processes },
  ];
}
