import type { MachinePorts, MigrationPort, WorkloadCapabilities, WorkloadPort } from '@idunn/authority';
import type { Plan, RouteContract, StateContract } from '@idunn/config';
import type {
  AttendantDriver,
  BackupTrialRunner,
  FileServer,
  LiveTasks,
  LogReader,
  RouterDriver,
  ScrubBackup,
  Separation,
  WorkloadDriverOptions,
} from '@idunn/drivers';
import type { Outcome, Refusal } from '@idunn/kernel';
import type { HostPort, ReleaseService, ToolProvider } from '@idunn/release';
import type { DriverTrial, Headroom } from '@idunn/system';
import type { HostAdoption } from './adopt/adoption.ts';
import type { HostBackups, WithStateCopy } from './backups/port.ts';
import type { HostDoctor } from './doctor/checks.ts';
import type { ExecPort } from './exec/port.ts';
import type { HostKeys } from './keys/keys.ts';
import type { LookPort } from './looks/port.ts';
import type { TryBuild } from './migration/try-build.ts';
import type { ChangesPort } from './projects/changes.ts';
import type { ProjectContainers } from './projects/containers.ts';
import type { ProjectBuilds } from './projects/images.ts';
import type { HostRegion } from './region/region.ts';
import type { ForwardingPort } from './routes/forwarding.ts';
import type { TrafficDrivers } from './routes/open-routes.ts';
import type { CertificatePort, RouteSettingsPort, TrafficPort } from './routes/port.ts';
import type { HostUpkeep, TargetFiles } from './upkeep/port.ts';
import type { ReadRedisWrites } from './upkeep/redis-writes.ts';

/** One machine, as the daemon sees it. On an agent's machine, every call may throw `MachineSilent`. */
export interface Host extends MachinePorts {
  readonly logs: LogReader;
  readonly upkeep: HostUpkeep;
  /** Absent on an older agent. */
  readonly keys?: HostKeys;
  /** Absent on Windows, and on an older agent. */
  readonly exec?: ExecPort;
  /** Absent on Windows, and on an older agent. */
  readonly looks?: LookPort;
  /** Absent on Windows and on an older agent, as are `restore` and `migration`. */
  readonly backups?: HostBackups;
  readonly certificates?: CertificatePort;
  readonly routeSettings?: RouteSettingsPort;
  readonly traffic?: TrafficPort;
  /** Absent on Windows, in a cluster, and on an older agent, as is `changes`. */
  readonly forwarding?: ForwardingPort;
  readonly changes?: ChangesPort;
  /** Checks whether this machine can run Compose projects. Absent in a cluster. */
  readonly tryProjects?: () => Promise<DriverTrial>;
  /** Absent on Windows, in a cluster, and on an older agent. */
  readonly containers?: Omit<ProjectContainers, 'has'>;
}

/** The host of the Linux machine that this process runs on. */
export interface LocalHost extends Host, ToolProvider {
  readonly release: ReleaseService;
  readonly workload: WorkloadPort & { readonly capabilities: WorkloadCapabilities };
  readonly backups: HostBackups;
  readonly withCopy?: WithStateCopy;
  readonly openBackup?: BackupTrialRunner['open'];
  readonly scrubBackup?: ScrubBackup;
  /** Carries the built images of a Compose project between machines. */
  readonly projectImages: ProjectBuilds['images'];
  /** The product and major version of a state's database server; `null` if it has none. */
  readonly serverOf: (state: StateContract) => Promise<Outcome<string | null>>;
  readonly tryBuild?: TryBuild;
  readonly migration?: MigrationPort & { runningBy(tasks: LiveTasks): MigrationPort };
  /** What planning needs to know about this machine. */
  readonly facts: HostPort;
  readonly keys: HostKeys;
  /** The logins of PostgreSQL stores, which a cluster's pods need too. */
  readonly logins?: WorkloadDriverOptions['logins'];
  readonly doctor: HostDoctor;
  readonly containers: ProjectContainers;
  readonly tryProjects: () => Promise<DriverTrial>;
  /** Absent on Windows. */
  readonly redisWrites?: ReadRedisWrites;
  /** Copies a server's snapshot beside a backup of its app. `null` leaves nothing there. */
  readonly placeSnapshot: (snapshot: string | null, place: string) => Promise<void>;
  /** The free memory, and the disks of these directories. */
  readonly headroomOf: (directories: readonly string[]) => Promise<Headroom>;
  /** What the attendant reports about itself and its programs. */
  readonly attendant: Pick<AttendantDriver, 'status' | 'attended' | 'metrics' | 'link'>;
  /** What the router and the file server report about themselves. `start` starts the router if none runs. */
  readonly router: Pick<RouterDriver, 'look' | 'metrics' | 'link'> & Pick<TrafficDrivers['router'], 'start'>;
  readonly fileServer: Pick<FileServer, 'link'>;
  /** `close` cancels the orders that are under way. */
  readonly certificates: TrafficDrivers['certificates'];
  readonly routeSettings: RouteSettingsPort & Pick<TrafficDrivers['settings'], 'stored' | 'targets'>;
  /** The route of a static release that is served here, whether or not a record names it. */
  readonly routeOfSite: (target: string) => RouteContract | null;
  /** Starts the router and the file server again if this machine has used them, as after a reboot. */
  readonly resumeTraffic: () => Promise<void>;
  /** The user of a running program; `null` if that is Idunn's own. */
  readonly runsAs: (activation: string) => Promise<Separation | null>;
  readonly adoption: HostAdoption;
  /** Whether Idunn can create control groups. Root can, even if none is delegated to it. */
  readonly hasControlGroups: boolean;
  /** Starts a program as a preview's would be started. Returns why this machine cannot, or `null`. */
  readonly whyNotIsolated: () => Promise<Refusal | null>;
  readonly teardown: Teardown;
  readonly region: HostRegion;
  /** Refuses a plan that needs what this system cannot do. */
  readonly accepts: (plan: Plan) => Outcome<unknown>;
  /** Removes, in the background, the build containers that a crash left. */
  readonly endLeftoverBuilds: () => void;
  /** Ends what is left of a command of an earlier daemon. An agent ends its commands when it loses the daemon. */
  readonly clearExec: (run: string, activation: string) => Promise<void>;
  /** Ends the commands that a killed agent has left in containers. Call it before any new command starts. */
  readonly endProjectExecs: () => Promise<void>;
  /** Starts to attend the programs that are watched. Call it once the running programs have been taken over. */
  readonly beginAttending: () => void;
  /** Aborts the backups under way, so that a stopping daemon does not wait for them. */
  readonly endBackups: () => Promise<void>;
  /** Closes connections and files. Programs and helpers keep running. */
  readonly close: () => Promise<void>;
}

type LinuxPort = 'route' | 'routeSettings' | 'certificates' | 'backups' | 'whyNotIsolated';

/** The local host of any system. Windows carries no traffic and takes no backups. */
export type PortableHost = Omit<LocalHost, LinuxPort> & Partial<Pick<LocalHost, LinuxPort>>;

/** The steps that end a whole fleet on this machine, once its targets are down. */
export interface Teardown {
  /** Makes the process managers forget the names that no activation owns. */
  clearManagers(): Promise<Outcome<'removed'>>;
  removeBuilds(target: string, builds: Pick<TargetFiles, 'releases' | 'inputs'>): Promise<void>;
  readonly stopAttendant: AttendantDriver['stop'];
  readonly stopTraffic: TrafficDrivers['stop'];
  readonly stopIdleTraffic: TrafficDrivers['stopIfIdle'];
  removeControlGroups(): void;
}
