import type { Directories, MachineManager, Plan } from '@idunn/config';
import type {
  BubblewrapRunnerOptions,
  CopySandbox,
  ProcessDriver,
  SandboxAbilities,
  WiredWorkload,
  WorkloadDriverOptions,
} from '@idunn/drivers';
import type { Outcome, Refusal } from '@idunn/kernel';
import type { DigestMemo, LocalReleaseOptions, RunnerPort } from '@idunn/release';
import type { SqliteLease } from '@idunn/stores';
import type { DriverTrial, FindSandbox } from '@idunn/system';
import type { HostOptions } from '../options.ts';
import type { Projects } from '../projects/projects.ts';
import type { Containers } from './containers.ts';

/** What `openHost` passes to the function that opens a system's runtime. */
export interface RuntimeContext extends Pick<HostOptions, 'name' | 'hidden' | 'log'> {
  readonly host: HostOptions;
  readonly projects: Projects;
  readonly directories: Directories;
  /** The options of every workload driver. Build runners use its secret sources and clock. */
  readonly options: WorkloadDriverOptions;
  readonly stages: string;
  readonly digests: DigestMemo;
  readonly lease: SqliteLease;
}

/** The drivers that differ between Linux and Windows. */
export interface Runtime {
  readonly workload: WiredWorkload;
  readonly runner: RunnerPort;
  readonly machineFacts: NonNullable<LocalReleaseOptions['machineFacts']>;
  /** Refuses a plan that needs what this system cannot do. */
  readonly accepts?: (plan: Plan) => Outcome<unknown>;
  /** Called with the process id of each helper that is started, such as the attendant. */
  readonly onHelper?: (pid: number) => void;
  readonly linux?: LinuxDrivers;
}

/** What only Linux has. A feature that needs one of these is absent from a Windows host. */
export interface LinuxDrivers {
  readonly workload: ProcessDriver;
  /** The control group that is delegated to Idunn, if there is one. */
  readonly delegated: string | null;
  /** The options of a sandbox for build steps and tools. */
  readonly steps: Omit<BubblewrapRunnerOptions, 'stages' | 'bubblewrap'> & { readonly bubblewrap: () => string | null };
  /** Finds the sandbox that confines a rehearsal to its copy of the state. */
  readonly rehearsalSandbox: FindSandbox;
  readonly containers: Containers;
  /** Starts a real sandbox, as a rehearsal would. */
  tryCopySandbox(): Promise<Outcome<CopySandbox>>;
  /** Starts a real sandbox, as the runner of a step would. */
  trySandbox(): Promise<Outcome<SandboxAbilities>>;
  readonly whyNotIsolated: () => Promise<Refusal | null>;
  /** Checks that the program behind a driver is there and usable. */
  readonly tryDriver: (driver: MachineManager) => Promise<DriverTrial>;
  /** Removes, in the background, the build containers that a crash left. */
  endLeftoverBuilds(): void;
}
