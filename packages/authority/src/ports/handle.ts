import type { Digest } from '@idunn/kernel';
import {
  describeRuntime,
  startedInBoot as identityIsOfBoot,
  provesAllProcessesGone as identityProvesGone,
  instanceOf,
  isSameRuntime,
  mainProcess,
  type ObservedRuntime,
  type OpaqueIdentity,
  type ProcessIdentity,
  type WindowsIdentity,
} from '@idunn/readiness';

/**
 * Identifies one started program. It is plain JSON: the engine stores it, and a later daemon passes it to the driver.
 */
export interface DriverHandle<Driver extends string = string, Identity = { readonly kind: string }> {
  readonly version: 1;
  readonly driver: Driver;
  readonly target: string;
  readonly activation: string;
  /** Distinguishes this run from every other. The driver chooses the fields. */
  readonly identity: Identity;
  /** Digest of argv at launch, if the driver knows it. The observed argv is compared with it (I2). */
  readonly argv?: Digest;
}

export type ProcessHandle = DriverHandle<'process', ProcessIdentity>;
export type WindowsHandle = DriverHandle<'windows', WindowsIdentity>;

/** A union tagged by `driver`, with one member for each workload driver. */
export type WorkloadHandle = ProcessHandle | WindowsHandle | DriverHandle<'opaque', OpaqueIdentity>;

/** A launch that may still have a running process. `pid` is `null` if the host can name none. */
export interface RunningLaunch {
  readonly activation: string;
  readonly pid: number | null;
}

// Decisions and the engine treat handles as opaque, and inspect them only through these functions.

export const provesAllProcessesGone = ({ identity }: WorkloadHandle): boolean => identityProvesGone(identity);

export const startedInBoot = ({ identity }: WorkloadHandle, bootId: string): boolean =>
  identityIsOfBoot(identity, bootId);

/** Whether a store's lock holder, as reported by the lease driver, is this program. */
export const isLockHolder = ({ identity }: WorkloadHandle, holder: unknown): boolean =>
  holder === (mainProcess(identity)?.pid ?? instanceOf(identity));

/** Describes how the observed process differs from the started one. `null` if they are the same. */
export function identityMismatch({ activation, identity }: WorkloadHandle, seen: ObservedRuntime): string | null {
  if (isSameRuntime(identity, seen.identity)) return null;
  return `Observed: ${describeRuntime(seen.identity)}; ${activation} was started as ${describeRuntime(identity)}.`;
}

/** The program's process ids, as `status` shows them. */
export function processesOf({ identity }: Pick<ObservedRuntime, 'identity'>): {
  processes: { pid: number }[];
  instance?: string;
} {
  const [main, instance] = [mainProcess(identity), instanceOf(identity)];
  return { processes: main === null ? [] : [{ pid: main.pid }], ...(instance !== null && { instance }) };
}

export const describeLaunch = ({ activation, pid }: RunningLaunch): string =>
  `${activation}, which ${pid === null ? 'may still run' : `runs as process ${pid}`}`;
