import type { SqliteLease, WiredWorkload, WorkloadDriverOptions } from '@idunn/drivers';
import type { Outcome } from '@idunn/kernel';
import type { Greeting } from '@idunn/machine';
import type { DigestMemo, Directories, LocalReleaseOptions, Plan, RunnerPort } from '@idunn/release';

/** All that differs between Linux and Windows. */
export interface AgentSystem {
  readonly platform: Greeting['platform'];
  /** For people: `Windows 10.0.26100`. */
  describe(): string;
  /** Where a local server of this agent listens. `runtime` tells the agents of one machine apart. */
  socketPath(runtime: string, name: 'agent' | 'attendant' | 'presence'): string;
  /** Makes the directories that are missing. Refused where they cannot be used, or another user could change them. */
  prepare(directories: Directories): Promise<Outcome<unknown>>;
  /** The absolute path of a program in PATH. */
  findProgram(name: string): string | null;
  drivers(context: DriverContext): Promise<SystemDrivers>;
  /** Makes the system start the agent at boot or logon, and starts it. Answers lines for the owner. */
  install(start: AgentStart): Promise<Outcome<readonly string[]>>;
  uninstall(name: string): Promise<Outcome<readonly string[]>>;
  /** Refused as `replaced-still-starts` unless each of these units or tasks is seen to be off. */
  checkReplaced(names: readonly string[]): Promise<Outcome<unknown>>;
  /** What `doctor` says of this system. `name` is `null` before the machine has joined. */
  checks(name: string | null): Promise<readonly AgentCheck[]>;
}

export interface DriverContext {
  /** `FLEET.MACHINE`: for units, tasks and control groups, which the daemon or another agent must not share. */
  readonly name: string;
  readonly directories: Directories;
  /** What every workload driver takes. Runners take their secret sources and clock from it. */
  readonly options: WorkloadDriverOptions;
  readonly stages: string;
  readonly digests: DigestMemo;
  readonly lease: SqliteLease;
  /** What no sandbox may show. */
  readonly hidden: () => readonly string[];
  readonly log: (part: string, text: string) => void;
}

export interface SystemDrivers {
  readonly workload: WiredWorkload;
  readonly runner: RunnerPort;
  readonly machineFacts: NonNullable<LocalReleaseOptions['machineFacts']>;
  /** Refuses a plan that needs what this system cannot do. */
  readonly accepts?: (plan: Plan) => Outcome<unknown>;
  /** Told the process id of each attendant that is started. */
  readonly onHelper?: (pid: number) => void;
}

export interface AgentStart {
  /** As `DriverSite.name`. */
  readonly name: string;
  /** Node, the agent's folder, `run` and its options. */
  readonly argv: readonly [string, ...string[]];
}

/** A check of `idunn.doctor/v1`. */
export interface AgentCheck {
  readonly check: string;
  readonly verdict: 'good' | 'note' | 'bad';
  readonly detail: string;
  readonly remedy?: string;
}

/** What `linuxSystem` and `windowsSystem` are given. */
export type AgentEnvironment = Readonly<Record<string, string | undefined>>;

/** The exit status of an agent that was replaced or removed. Whatever starts the agent must not start it again then. */
export const DISMISSED = 78;
