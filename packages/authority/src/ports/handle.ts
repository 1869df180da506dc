import type { Digest } from '@idunn/kernel';
import {
  startedInBoot as identityIsOfBoot,
  provesAllProcessesGone as identityProvesGone,
  isSameRuntime,
  mainProcess,
  type ObservedRuntime,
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
export type WorkloadHandle = ProcessHandle | WindowsHandle;

/** A launch that may still have a running process. `pid` is `null` if none of its processes could be inspected. */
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
  mainProcess(identity).pid === holder;

/** Describes how the observed process differs from the started one. `null` if they are the same. */
export function identityMismatch({ activation, identity }: WorkloadHandle, seen: ObservedRuntime): string | null {
  if (isSameRuntime(identity, seen.identity)) return null;
  const { pid, startTime } = mainProcess(seen.identity);
  return `Observed: process ${pid}, begun at ${startTime}; ${activation} was started as ${mainProcess(identity).pid}.`;
}

/** What `status` shows. */
export const processesOf = ({ identity }: ObservedRuntime) => [{ pid: mainProcess(identity).pid }];

export const describeLaunch = ({ activation, pid }: RunningLaunch): string =>
  `${activation}, which ${pid === null ? 'may still run' : `runs as process ${pid}`}`;
