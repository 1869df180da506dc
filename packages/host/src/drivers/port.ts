// What a host needs from the driver of one kind of service. Each type names what it leaves out of a port, and requires
// the rest. So a new method of a port does not compile until every driver has it.
import type { ChannelPort, CompanionPort, MigrationPort, PodPort, RestorePort, WorkloadPort } from '@idunn/authority';
import type { LaunchContract, StateContract } from '@idunn/config';
import type { BackupTrialRunner, LookPort, ScrubBackup } from '@idunn/drivers';
import type { HostBackups, WithStateCopy } from '../backups/port.ts';
import type { ExecPort } from '../exec/port.ts';
import type { HostUpkeep } from '../upkeep/port.ts';

/** Only programs have companions, and only a cluster has pods. The engine refuses a plan that needs a missing one. */
export type DriverWorkload = Required<Omit<WorkloadPort, 'capabilities' | keyof CompanionPort | keyof PodPort<never>>>;

/** The calls that concern the machine, or that only read files which every driver keeps in the same way. */
type MachineUpkeep =
  | 'redact'
  | 'tryDriver'
  | 'checkPostgres'
  | 'checkMysql'
  | 'usage'
  | 'dataBytes'
  | 'serverVersion'
  | 'containerWrites'
  | 'containerData'
  | 'headroom'
  | 'load'
  | 'disks'
  | 'diskUse'
  | 'limitBuildCache'
  | 'prune'
  | 'releaseDirectory'
  | 'realPaths'
  | 'closeState';
export type DriverUpkeep = Required<Omit<HostUpkeep, MachineUpkeep>>;

/** A finished backup is an ordinary file, whichever driver took it. */
export type DriverBackups = {
  readonly [Name in Exclude<
    keyof HostBackups,
    'tryOut' | 'secretsIn' | 'list' | 'write' | 'upload' | 'remove'
  >]: NonNullable<HostBackups[Name]>;
};

/** The ports that every system has. */
export interface ServiceDriver {
  readonly workload: DriverWorkload;
  readonly channel: Required<ChannelPort>;
  readonly upkeep: DriverUpkeep;
}

/** The further ports of Linux. */
export interface LinuxServiceDriver {
  readonly exec: Required<ExecPort>;
  readonly migration: Required<MigrationPort>;
  readonly looks: LookPort;
  readonly trials: Required<BackupTrialRunner>;
  readonly scrubBackup: ScrubBackup;
  readonly backups: DriverBackups;
  readonly withCopy: WithStateCopy;
  readonly restore: Required<RestorePort>;
}

/** The part of a plan that a call carries. */
export type PlanPart = { readonly launch: LaunchContract } | { readonly state: StateContract | null };

/** What a call names of something that has been started: a stored handle, an activation, or only a target. */
export interface Recorded {
  readonly driver?: string;
  readonly activation?: string;
  readonly target?: string;
}

/** Chooses the driver of a service. A call that carries a plan goes by the plan, and any other by the records. */
export interface DriverChoice<Driver> {
  /** For a call that concerns every service. Each driver answers for its own. */
  readonly all: readonly Driver[];
  readonly ofPlan: (planned: PlanPart) => Driver;
  readonly ofRecord: (recorded: Recorded) => Driver;
}
