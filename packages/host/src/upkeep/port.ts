import type { AnyPlan, LaunchContract, MachineManager, StateContract } from '@idunn/config';
import type { TreeUsage } from '@idunn/drivers';
import type { ContainerWrites } from '@idunn/drivers/containers';
import type { Digest, Evidence, Outcome } from '@idunn/kernel';
import type { ObservedRuntime } from '@idunn/readiness';
import type { AuditCheck } from '@idunn/release';
import type { DiskContents, DiskUse, DriverTrial, Headroom, MachineLoad } from '@idunn/system';
import type { HostCheck } from '../doctor/checks.ts';

export interface HostAuditRequest {
  readonly plan: AnyPlan;
  readonly release: Digest;
  /** A static release has none. */
  readonly activation?: string;
  readonly sealedAtMs: number;
  /** For a further replica, whose release has been read already. */
  readonly skipsFiles?: true;
}

/** What `idunn verify` needs to know about the disk and the companions. */
export interface ReleaseFindings {
  readonly checks: readonly AuditCheck[];
  /** Identifies the installed entry. The caller only compares it with that of the running program. */
  readonly entryPlace: { readonly device: string; readonly inode: string } | null;
  /** The Unix socket that the program listens on, if it has one. */
  readonly socket?: string;
  /** The address of the container behind the route, if the service is a Compose project. */
  readonly backend?: { readonly host: string; readonly port: number };
  readonly companions: readonly {
    readonly name: string;
    /** Only for messages. */
    readonly pid: number | null;
    readonly observed: Evidence<ObservedRuntime & { readonly launchedArgv: ObservedRuntime['argv'] }>;
  }[];
}

export interface AttendedProgram {
  readonly activation: string;
  readonly state: 'warming' | 'active' | 'degraded' | 'failed' | null;
  readonly inARow: number;
  readonly reading: {
    readonly good: boolean;
    readonly said: string;
    readonly status: number | null;
    readonly body: string | null;
    readonly tookMs: number;
    readonly ageMs: number;
  } | null;
}

/** What a target has left on a machine, according to the daemon's records. */
export interface TargetFiles {
  readonly activations: readonly string[];
  readonly releases: readonly Digest[];
  /** Pinned inputs that no other target uses. */
  readonly inputs: readonly Digest[];
  /** A launch for which a manager has reserved users. */
  readonly withDynamicUsers?: LaunchContract;
  /** A state in PostgreSQL or of a Compose project, whose roles or plain copy must not outlive the target. */
  readonly state?: StateContract;
}

interface RequestCounts {
  readonly requests: number;
  /** The router's own failures, and the service's answers of 500 or more. */
  readonly failed: number;
  readonly serverErrors: number;
  /** The sum and the histogram of the answers' times. There are no buckets until the first answer. */
  readonly latencyMs: number;
  readonly buckets: readonly number[];
}

/** The counters of a machine. Each counts from the start of its process. */
export interface MachineUsage {
  /** `null` if no router answers. */
  readonly router: {
    readonly pid: number;
    readonly routes: readonly (RequestCounts & {
      readonly route: string;
      readonly target: string;
      /** Only for a route with further websites: the part of each. `website` is omitted for the first. */
      readonly websites?: readonly (RequestCounts & { readonly website?: string })[];
    })[];
  } | null;
  readonly trees: readonly TreeUsage[];
}

/** A directory that a service's binding names. */
export interface BoundPlace {
  readonly kind: 'data' | 'backups' | 'builds';
  readonly target: string;
  readonly path: string;
}

export interface PruneReport {
  /** How much more the disks have free than before. */
  readonly freedBytes: number;
  readonly problems: readonly string[];
}

type Measure<Disk> = (
  targets: readonly string[],
  bound: readonly BoundPlace[],
  signal: AbortSignal,
) => Promise<readonly Disk[]>;

/** What the daemon's commands ask of a machine, beside the engine's calls. Every call can be repeated. */
export interface HostUpkeep {
  /** Takes the secrets of an activation out of a text (F30). */
  redact(target: string, activation: string, text: string): Promise<string>;
  attended(target: string): Promise<readonly AttendedProgram[]>;
  /** Reads every byte of the release, and checks its provenance by the machine's key. */
  audit(target: string, asked: HostAuditRequest, signal: AbortSignal): Promise<ReleaseFindings>;
  /** Checks that a process manager is there and usable. Absent on Windows, and on an agent that loads no managers. */
  readonly tryDriver?: (driver: MachineManager) => Promise<DriverTrial>;
  /** The lines of `idunn doctor` about a state's server. Absent on Windows, and on an older agent. */
  readonly checkPostgres?: (target: string, state: StateContract) => Promise<readonly HostCheck[]>;
  readonly checkMysql?: (target: string, state: StateContract) => Promise<readonly HostCheck[]>;
  /** The router's counters, and what these activations use. Absent on Windows, and on an older agent. */
  readonly usage?: (activations: readonly string[]) => Promise<MachineUsage>;
  /** The size of all stores of a state; `null` if one cannot be measured. Absent on an older agent. */
  readonly dataBytes?: (target: string, state: StateContract, signal: AbortSignal) => Promise<number | null>;
  /** The major version that made the files of a database server, if known. Absent on an older agent. */
  readonly serverVersion?: (target: string, state: StateContract) => Promise<string | null>;
  /** What the target's containers wrote outside their stores. Absent on Windows, and on an older agent. */
  readonly containerWrites?: (target: string) => Promise<readonly ContainerWrites[]>;
  /**
   * What looks like a user's data among those writes, in the containers that run or in the kept ones. It leaves out
   * what the consents in `accept` give up, and deletes a kept container that has only such data.
   */
  readonly containerData?: (
    target: string,
    which: 'running' | 'kept',
    accept: readonly string[],
  ) => Promise<Outcome<readonly ContainerWrites[]>>;
  /** The free memory, and the disks of Idunn's directories. Absent on an older agent. */
  readonly headroom?: () => Promise<Headroom>;
  /** The whole machine's CPU, memory and disk. Absent on an older agent. */
  readonly load?: () => Promise<MachineLoad>;
  /** What fills the disks. It walks every file of Idunn and of these services. Absent on an older agent. */
  readonly diskUse?: Measure<DiskUse>;
  /** The coarser form of `diskUse`, for a daemon or an agent of an earlier version. */
  readonly disks?: Measure<DiskContents>;
  /** Prunes Docker's build cache to its limit. Absent on an older agent. */
  readonly limitBuildCache?: (signal: AbortSignal) => Promise<Outcome<'limited'>>;
  /** Deletes all build caches, and the copies that were kept for the next rehearsal. Absent on an older agent. */
  readonly prune?: (signal: AbortSignal) => Promise<PruneReport>;
  releaseDirectory(target: string, release: Digest): Promise<string>;
  /** Each path with its links followed; `null` for one that is not there. */
  realPaths(target: string, paths: readonly string[]): Promise<readonly (string | null)[]>;
  /** Closes the state's files, so that its disk can be unmounted. */
  closeState(target: string, state: StateContract): Promise<null>;
  removeState(target: string, state: StateContract): Promise<Outcome<'erased'>>;
  removeFiles(target: string, files: TargetFiles): Promise<Outcome<'erased'>>;
}
