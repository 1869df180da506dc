import { z } from 'zod';

export interface ProcessIdentity {
  readonly kind: 'linux-process';
  readonly pid: number;
  /** Field 22 of /proc/PID/stat, in clock ticks since boot, as decimal text. */
  readonly startTime: string;
  readonly bootId: string;
  readonly controlGroup: string | null;
  /** The pid namespace that `pid` belongs to, which is the daemon's. */
  readonly pidNamespace: string;
  /** The pid in the program's own namespace, if the program reports its own presence. An attendant reports `pid`. */
  readonly inner?: number;
  /** The service manager that started the process for the daemon, with its unit name and its id for this run. */
  readonly manager?: { readonly driver: string; readonly unit: string; readonly run: string };
}

export const processIdentitySchema = z.strictObject({
  kind: z.literal('linux-process'),
  pid: z.int().positive(),
  startTime: z.string().regex(/^[0-9]{1,20}$/),
  bootId: z.string().min(1).max(64),
  controlGroup: z.string().max(4096).nullable(),
  pidNamespace: z.string().min(1).max(64),
  inner: z.exactOptional(z.int().positive()),
  manager: z.exactOptional(
    z.strictObject({ driver: z.string().max(64), unit: z.string().max(256), run: z.string().max(256) }),
  ),
});

/** A Windows process. It and all its descendants are in one job object. */
export interface WindowsIdentity {
  readonly kind: 'windows-process';
  readonly pid: number;
  /** The process's creation time, in units of 100 ns since 1601, as decimal text. */
  readonly startTime: string;
  readonly bootId: string;
  /** The number of the process's logon session. Services have 0. */
  readonly session: number;
  readonly user: string;
}

export const windowsIdentitySchema = z.strictObject({
  kind: z.literal('windows-process'),
  pid: z.int().positive(),
  startTime: z.string().regex(/^[0-9]{1,20}$/),
  bootId: z.string().min(1).max(64),
  session: z.int().nonnegative(),
  user: z.string().min(1).max(256),
});

/** A run on a host that has no pids. The host chooses `instance`, and never uses it for another run. */
export const opaqueIdentitySchema = z.strictObject({ kind: z.literal('opaque'), instance: z.string().min(1).max(256) });
export type OpaqueIdentity = Readonly<z.infer<typeof opaqueIdentitySchema>>;

/**
 * Distinguishes one run of a program from every other. A union tagged by `kind`, with one member for each workload
 * driver.
 */
export type RuntimeIdentity = ProcessIdentity | WindowsIdentity | OpaqueIdentity;

export const runtimeIdentitySchema = z.discriminatedUnion('kind', [
  processIdentitySchema,
  windowsIdentitySchema,
  opaqueIdentitySchema,
]) satisfies z.ZodType<RuntimeIdentity>;

// Only an identity's own driver reads its fields. All other code uses these functions, which a new driver must extend.

export const isSameRuntime = (one: RuntimeIdentity, other: RuntimeIdentity): boolean =>
  one.kind === 'opaque' || other.kind === 'opaque'
    ? instanceOf(one) === instanceOf(other)
    : one.pid === other.pid && one.startTime === other.startTime && one.bootId === other.bootId;

/** Whether the run started in this boot. Always true for an opaque run, because no reboot proves that it has ended. */
export const startedInBoot = (identity: RuntimeIdentity, bootId: string): boolean =>
  identity.kind === 'opaque' || identity.bootId === bootId;

/**
 * Whether the driver can prove that all processes of this run are gone. That depends on how the run was started,
 * possibly by an earlier daemon.
 */
export const provesAllProcessesGone = (identity: RuntimeIdentity): boolean =>
  identity.kind === 'windows-process' || (identity.kind === 'linux-process' && identity.controlGroup !== null);

/** The pid that the program names in its presence and in its proof on the channel. */
export function reportedPid(identity: ProcessIdentity | WindowsIdentity): number;
export function reportedPid(identity: RuntimeIdentity): number | null;
export function reportedPid(identity: RuntimeIdentity): number | null {
  return (identity.kind === 'linux-process' ? identity.inner : undefined) ?? mainProcess(identity)?.pid ?? null;
}

type MainProcess = Pick<ProcessIdentity, 'pid' | 'startTime' | 'controlGroup'>;

/** The program's main process as its machine sees it. It owns the program's sockets and locks; `status` shows it. */
export function mainProcess(identity: ProcessIdentity | WindowsIdentity): MainProcess;
export function mainProcess(identity: RuntimeIdentity): MainProcess | null;
export function mainProcess(identity: RuntimeIdentity): MainProcess | null {
  return identity.kind === 'opaque' ? null : { controlGroup: null, ...identity };
}

/** The host's name for an opaque run, which has no pid. Returns `null` for other runs. */
export const instanceOf = (identity: RuntimeIdentity): string | null =>
  identity.kind === 'opaque' ? identity.instance : null;

/** Describes a run for use in a message. */
export const describeRuntime = (identity: RuntimeIdentity): string =>
  identity.kind === 'opaque' ? identity.instance : `pid ${identity.pid}, start ${identity.startTime}`;
