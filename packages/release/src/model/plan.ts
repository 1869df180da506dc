import type { Digest } from '@idunn/kernel';
import type { Schedule } from '../schedule/schedule.ts';
import type { CompiledFile, PlannedContract } from './contract.ts';
import type { ManagerContract, ProxyContract } from './drivers.ts';
import type { GraphContract } from './graph.ts';
import { migrationRuns, type TransitionContract } from './migration.ts';
import type { PackageContract } from './package.ts';
import type { PrebuiltContract } from './prebuilt.ts';
import type { LaunchProgram, LaunchValue } from './program.ts';
import type { SecretGrant } from './secret.ts';
import type { SourceFacts } from './source-facts.ts';
import type { WritablePaths } from './writable.ts';

export * from './program.ts';

/** Recipe, binding and source facts, compiled and frozen. Private to the authority: it holds host paths. */
export interface Plan {
  readonly schema: 'idunn.plan/v1';
  readonly fleet: string;
  readonly machine: string;
  readonly target: string;
  readonly source: SourceFacts;
  /** SHA-256 over the binding file's exact bytes. */
  readonly bindingDigest: Digest;
  readonly inputs: readonly PinnedInput[];
  readonly runners: Readonly<Record<string, RunnerGrant>>;
  readonly steps: readonly PlannedStep[];
  readonly artifacts: readonly ArtifactSpec[];
  readonly launch: LaunchContract;
  readonly health: HealthContract;
  readonly continuity: ContinuityContract;
  /** Whose second freeze holds this deployment too; `null`: only the operator's. */
  readonly steward: Steward | null;
  /** Absent: the target is the operator's alone. */
  readonly tenant?: string;
  readonly state: StateContract | null;
  /** Absent: the recipe has no migration, and the binding permits no transition. */
  readonly transition?: TransitionContract;
  /** A gated program is tried on a copy of its state before its fence; `null` for every other. */
  readonly rehearsal: RehearsalContract | null;
  readonly route: RouteContract | null;
  /** The directory of an artifact whose pages the router gives in the service's place. Absent: none. */
  readonly errorPages?: { readonly artifact: string; readonly path: string };
  readonly capabilities: readonly PlannedCapability[];
  /** Documents that the next build is compared with. Absent: none. */
  readonly contracts?: readonly PlannedContract[];
  /** Absent: it needs nothing, and names no other target. */
  readonly graph?: GraphContract;
  readonly rollout: RolloutContract;
  readonly deadlines: PhaseDeadlines;
  /** How long the incumbent may finish what it holds, in milliseconds. */
  readonly drainMs: number;
  /** How many sealed releases are kept for rollback, the admitted one included. */
  readonly retainReleases: number;
  /** The target's service signer: the trust anchor's raw public key (base64) and its key id. */
  readonly signer: { readonly keyId: string; readonly publicKey: string };
  /** What the binding gives and the recipe does not ask for: `environment.DEBUG`, `secret.token`. Absent: nothing. */
  readonly unasked?: readonly string[];
  /** The last `up --no-cache`, by its transaction: no result of a step from before it is reused. */
  readonly cacheClearedBy?: string;
  /** Absent: the steps make the artifacts. */
  readonly prebuilt?: PrebuiltContract;
  /** Absent: the source is a commit. */
  readonly package?: PackageContract;
  /** Absent: the service stays on its machine. */
  readonly region?: RegionContract;
  /** How many replicas the binding asks for. Absent: one. */
  readonly replicas?: number;
}

/** How a service takes part in a region. */
export interface RegionContract {
  /** How many other machines keep a copy of its data that is ready to take over. */
  readonly warmCopies: number;
  /** Services of one group go to different machines where that is possible. */
  readonly group: string | null;
  /** How often its stores of kind `files` are copied; `null`: continuously. */
  readonly filesEveryMs: number | null;
}

export interface PinnedInput {
  readonly id: string;
  readonly url: string;
  readonly sha256: Digest;
  readonly maxBytes: number;
}

/** What the binding grants to one runner profile. */
export type RunnerGrant = HostNativeGrant | ConfinedGrant | DockerfileGrant;
export type ConfinedGrant = BubblewrapGrant | ContainerGrant;

interface AnyRunnerGrant {
  /** Program name as the recipe's argv[0] writes it, to an absolute path of the host, or in the image. */
  readonly allowedPrograms: Readonly<Record<string, string>>;
  /** Environment for every step of the profile; nothing else is inherited. */
  readonly environment: Readonly<Record<string, string>>;
  /** The secrets that every step gets as variables. Absent: none. */
  readonly secrets?: readonly SecretGrant[];
  /** The file of the source tree that pins what the steps fetch; its digest is in the provenance. */
  readonly lockfile: string | null;
}

/** Steps run as Idunn's own user with all that it can see and reach; never as root. */
export interface HostNativeGrant extends AnyRunnerGrant {
  readonly kind: 'host-native';
}

/** Steps run confined: they see the system's programs, these mounts and their stage, and reach only this network. */
export interface BubblewrapGrant extends AnyConfinedGrant {
  readonly kind: 'bubblewrap';
}

/** The same in a container, where an image takes the place of the system's programs. */
export interface ContainerGrant extends AnyConfinedGrant {
  readonly kind: 'container';
  /** `NAME@sha256:…`, or the id `sha256:…` of an image that the engine has. */
  readonly image: string;
}

/** The machine's container engine builds a Dockerfile. Its variables are build arguments, and it admits no program. */
export interface DockerfileGrant extends AnyRunnerGrant {
  readonly kind: 'dockerfile';
  /** Where its images may come from: each a registry, or a path in one. */
  readonly registries: readonly string[];
  /** For each command of the build. */
  readonly limits: Omit<StepLimits, 'processes'>;
  /** `host`: all that the machine reaches. `null`: no network at all. */
  readonly network: NetworkProfile | 'host' | null;
}

interface AnyConfinedGrant extends AnyRunnerGrant {
  /** Host directories and files that are shown, read-only. */
  readonly mounts: readonly { readonly source: string; readonly destination: string }[];
  /** Character devices of the host that are passed on. Absent: none. */
  readonly devices?: readonly string[];
  readonly limits: StepLimits;
  /** `null`: no network at all. */
  readonly network: NetworkProfile | null;
}

/** For all processes of one step together; `null`: none. */
export interface StepLimits {
  readonly memoryBytes: number | null;
  readonly processes: number | null;
  /** Thousandths of one core. */
  readonly cpuMillis: number | null;
}

/** The only places that a step may connect to, through a proxy of ours. */
export interface NetworkProfile {
  readonly name: string;
  readonly hosts: readonly { readonly host: string; readonly port: number }[];
  /** At once. */
  readonly connections: number;
  /** In both directions together, for each step. */
  readonly maxBytes: number;
}

export interface PlannedStep {
  readonly id: string;
  readonly stage: 'build' | 'test';
  readonly profile: string;
  readonly argv: readonly [string, ...string[]];
  /** Relative to the staged tree. */
  readonly cwd: string;
  readonly timeoutMs: number;
  readonly outputLimitBytes: number;
  /** Absent: it runs in every build. */
  readonly cache?: StepCaching;
  /** Present: the step builds this, and `argv` only describes it. */
  readonly dockerfile?: DockerfileBuild;
}

/** Paths are of the staged tree. */
export interface DockerfileBuild {
  readonly file: string;
  readonly context: string;
  /** Absent: the last one. */
  readonly stage?: string;
  readonly args: Readonly<Record<string, string>>;
  /** Where the image is saved. */
  readonly archive: string;
}

/** A step that sees only its inputs, and whose outputs are reused while those stay. Paths are of the staged tree. */
export interface StepCaching {
  readonly inputs: readonly string[];
  readonly outputs: readonly string[];
  /** For all results that are kept of the target. */
  readonly limitBytes: number;
}

export interface ArtifactSpec {
  readonly id: string;
  /** Relative to the staged tree, after the steps ran; for an input, its id. */
  readonly path: string;
  readonly kind: 'file' | 'directory';
  /** Present: a pinned input that is sealed as an executable file. */
  readonly from?: 'input';
}

export interface LaunchContract {
  readonly program: LaunchProgram;
  /**
   * What `program`, a start script, turns into by `exec`: this is what is observed to run and what the release is
   * sealed with. Its argv is the script's to say. Absent: `program` stays what it is.
   */
  readonly becomes?: LaunchProgram;
  readonly args: readonly LaunchValue[];
  /** The working directory of every program of that artifact. Absent, and for any other: its artifact's top. */
  readonly cwd?: { readonly artifact: string; readonly path: string };
  /** Absent: the whole release is read-only. */
  readonly writable?: WritablePaths;
  readonly environment: Readonly<Record<string, LaunchValue>>;
  /** Each becomes a 0600 file `secrets/<name>` of the activation directory, and the value of its variables (F30). */
  readonly secrets: readonly SecretGrant[];
  readonly endpoint: {
    readonly protocol: 'http' | 'tcp';
    readonly host: string;
    readonly fromPort: number;
    readonly toPort: number;
    /** The program listens on a Unix socket in its activation's directory, and its port stays unused. */
    readonly socket?: true;
  } | null;
  readonly limits: ResourceLimits;
  /** Whom the program runs as; absent: the daemon's own user. */
  readonly identity?: WorkloadIdentity;
  /** Who starts the program; absent: the daemon itself. */
  readonly manager?: ManagerContract;
  /** The binding's word that the program never forks, which stands in for a control group. */
  readonly singleProcess: boolean;
  /** Further processes with the same environment, secrets, user and limits. Absent: none. */
  readonly companions?: readonly Companion[];
  /** Absent: none. */
  readonly jobs?: readonly PlannedJob[];
  /** Absent: the recipe names none, or the binding does not allow them. */
  readonly compiled?: readonly CompiledFile[];
}

/** A program that runs at the times of a schedule, in the admitted activation and with its environment. */
export interface PlannedJob {
  readonly id: string;
  readonly program: LaunchProgram;
  readonly args: readonly LaunchValue[];
  readonly schedule: Schedule;
  /** What a time does that comes while the job runs. */
  readonly overlap: 'skip' | 'queue' | 'replace';
  readonly timeoutMs: number;
}

/** A further process that runs beside the main one for as long as the activation, such as a worker. */
export interface Companion {
  readonly name: string;
  readonly program: LaunchProgram;
  /** What a start script turns into by `exec`. */
  readonly becomes?: LaunchProgram;
  readonly args: readonly LaunchValue[];
  /** It counts as started once it has run this long, in milliseconds. */
  readonly settleMs: number;
  /** Whether a rehearsal starts it too. */
  readonly rehearsed: boolean;
  readonly onExit: 'restart-process' | 'restart-target';
}

/** What is started, and what it turns into where it is a start script. A companion adds only a further interpreter. */
export function programsOf(
  launch: Pick<LaunchContract, 'program' | 'becomes' | 'companions' | 'jobs'>,
  further: readonly Pick<LaunchContract, 'program'>[] = [],
): readonly LaunchProgram[] {
  const { program, becomes, companions = [], jobs = [] } = launch;
  const programs = becomes === undefined ? [program] : [program, becomes];
  for (const other of [...companions, ...jobs, ...further].flatMap((one) => programsOf(one))) {
    // A sealed interpreter is always the main program's too.
    const path = hostPathOf(other);
    if (path !== null && !programs.some((known) => hostPathOf(known) === path)) programs.push(other);
  }
  return programs;
}

/** The same with the interpreters that only migrations use. */
export const plannedPrograms = (plan: Partial<Pick<Plan, 'launch' | 'transition'>>): readonly LaunchProgram[] =>
  plan.launch === undefined ? [] : programsOf(plan.launch, migrationRuns(plan));

const hostPathOf = (program: LaunchProgram): string | null =>
  program.kind === 'interpreter' && program.origin === 'host' ? program.path : null;

/** An account or a group of this machine: its name, and the number that it had when the plan was made. */
export interface NamedUser {
  readonly name: string;
  readonly uid: number;
}

export interface NamedGroup {
  readonly name: string;
  readonly gid: number;
}

/** Only where the daemon is root. */
export interface WorkloadIdentity {
  /** The second takes turns with the first, so that a candidate never has its incumbent's user. */
  readonly users: readonly [NamedUser] | readonly [NamedUser, NamedUser];
  /** The primary group of both. */
  readonly group: NamedGroup;
}

export interface ResourceLimits {
  readonly memoryBytes: number | null;
  readonly processes: number | null;
  readonly openFiles: number | null;
  /** Thousandths of one core; absent: no limit. */
  readonly cpuMillis?: number;
  readonly logBytes: number;
  readonly logFiles: number;
}

/** How the service shows its health. */
export type HealthContract = EmbeddedHealth | AttendedHealth;

interface AnyHealth {
  /** Path answered with 2xx while healthy, used to see the route serve; `null` without an HTTP route. */
  readonly path: string | null;
  /** A presence older than this is stale, in milliseconds of the monotonic clock. */
  readonly freshnessMs: number;
}

/** It embeds the workload protocol and signs presence itself. */
export interface EmbeddedHealth extends AnyHealth {
  readonly kind: 'idunn';
  /** While it warms, it answers `GET` and `HEAD` from the live state, and rejects what needs the lease. */
  readonly readsBeforeGrant?: true;
}

/** It knows nothing of Idunn: the attendant probes it and signs its presence. */
export interface AttendedHealth extends AnyHealth {
  readonly kind: 'attended';
  readonly probe: Probe;
  /** From the end of one probe to the begin of the next. */
  readonly intervalMs: number;
  readonly timeoutMs: number;
  /** Good readings in a row that make it `active`; at least 1. */
  readonly successes: number;
  /** Bad readings in a row that make it `degraded`; one bad reading alone is no verdict (F11). */
  readonly failures: number;
}

export type Probe =
  | {
      readonly kind: 'http';
      readonly method: 'GET' | 'HEAD' | 'POST';
      readonly path: string;
      /** Statuses that are good; never empty. */
      readonly statuses: readonly number[];
      /** Text that a good body contains; `null`: any body will do. */
      readonly body: string | null;
      /** What a request through the route would say beside: its host, and that it came by TLS. Absent: nothing. */
      readonly headers?: Readonly<Record<string, string>>;
    }
  /** A connection is accepted. */
  | { readonly kind: 'tcp' }
  /** Ends with exit code 0. The program is a file of an artifact, or the launch contract's own interpreter. */
  | { readonly kind: 'command'; readonly argv: readonly [LaunchValue, ...LaunchValue[]] };

/** How long the admitted process may be without a fresh, good word before it counts as failed. */
export interface ContinuityContract {
  /** `null`: a process that hangs is an incident and is left alone. */
  readonly failedAfterMs: number | null;
}

/** Whether incumbent and candidate may stand side by side; where they cannot, the operator's reason is in the plan. */
export type RolloutContract =
  | { readonly strategy: 'candidate-then-promote' }
  | { readonly strategy: 'stop-then-start'; readonly reason: string };

/** A user who may stop deployments of the target beside the operator, by a file that only that user owns. */
export interface Steward {
  /** A login; never root. */
  readonly user: string;
  /** The freeze record, an absolute path. */
  readonly store: string;
}

export interface RehearsalContract {
  /** From the start of the copy's program to its first good reading. */
  readonly timeoutMs: number;
  /** A larger state is not copied, and the deployment is refused before its fence. */
  readonly copyLimitBytes: number;
  /** The program keeps its network, and so reaches its real providers. Absent: it has none. */
  readonly network?: true;
}

/**
 * How the program meets its lease. `embedded`: it speaks the workload protocol. `overlapping`: attended and without
 * state, incumbent and candidate run side by side. `gated`: attended with state; a launcher waits, and the program
 * itself runs once the lease is granted.
 */
export type StartKind = 'embedded' | 'overlapping' | 'gated';

export const startKindOf = (plan: Pick<Plan, 'health' | 'state'>): StartKind => {
  if (plan.health.kind === 'idunn') return 'embedded';
  return plan.state === null ? 'overlapping' : 'gated';
};

export interface StateContract {
  /** Belongs to the target, never to a release (F20). */
  readonly stateId: string;
  readonly schema: string;
  /** Schemas that this build can open; the schema itself is always among them. */
  readonly accepts: readonly string[];
  readonly root: string;
  readonly stores: readonly StateStore[];
  /**
   * Where the lease row lives. `rows`: in every SQLite store, compared by each write. `file`: beside the owner claim,
   * because the program would never compare it; only the end of every process then fences.
   */
  readonly lease: 'rows' | 'file';
  /** The group that the state's files carry; absent: the workload's own. Only with a user of the workload's own. */
  readonly group?: NamedGroup;
  /** The strongest proof that any of the stores needs. */
  readonly fence: 'epoch-raised' | 'tree-empty';
}

export interface StateStore {
  readonly id: string;
  readonly kind: 'sqlite' | 'files' | 'postgres';
  /** Relative to the state root. */
  readonly path: string;
}

export interface RouteContract {
  /** Route name, unique in the fleet. */
  readonly name: string;
  readonly listen: ListenAddress;
  /** `http`: requests, upgraded connections too. `tcp`: streams of bytes. */
  readonly protocol: 'http' | 'tcp';
  /**
   * Host names in lower case by which the route is told apart on its address, `*.` for one label of any name; empty:
   * what no other route of the address takes.
   */
  readonly names: readonly string[];
  /** Path prefixes by which it is told apart under its names; left out: what no other route of them takes. */
  readonly prefixes?: readonly string[];
  /** The service gets the path without its prefix, and the prefix in `X-Forwarded-Prefix`. */
  readonly stripPrefix?: true;
  /** What keeps a client with one replica: `client`, its address, or `cookie:NAME`. Left out: nothing. */
  readonly sticky?: string;
  /** The router speaks TLS with the clients; `null`: it does not. */
  readonly tls: RouteTls | null;
  /** Where plain HTTP requests are answered with the same address under https; `null`: nowhere. */
  readonly redirect: ListenAddress | null;
  /** Tells the backend of a stream who its client is (PROXY protocol version 2). */
  readonly proxyProtocol: boolean;
  /** A stream or an upgraded connection in which nothing was sent for this long is closed. */
  readonly idleMs: number;
  readonly holdMs: number;
  readonly holdRequests: number;
  readonly holdBytes: number;
  /** The router speaks HTTP/2 without TLS to the service; left out: HTTP/1.1. */
  readonly serviceProtocol?: 'h2c';
  /** Addresses and ranges whose forwarded headers are believed; left out: loopback. */
  readonly trustedProxies?: readonly string[];
  readonly limits?: RouteLimits;
  /** Its requests follow the service to another machine; left out: they stay on this one. */
  readonly inRegion?: true;
  /** Who carries it; left out: the built-in router. */
  readonly proxy?: ProxyContract;
  /** Its addresses are allowed in Idunn's table of the firewall while it has a member. */
  readonly firewall?: true;
}

/** What is left out is not limited, but for the router's own time for a first byte. */
export interface RouteLimits {
  readonly bodyBytes?: number;
  readonly firstByteMs?: number;
  /** Requests, upgraded connections and streams that are open towards one member at once. */
  readonly connections?: number;
}

export interface ListenAddress {
  readonly host: string;
  readonly port: number;
}

export interface RouteTls {
  /** Each of the route's names gets a certificate from the fleet's authority. */
  readonly acme?: true;
  /** Whether clients are offered HTTP/2; left out: they are. */
  readonly http2?: boolean;
  /** Absolute paths of PEM files; the first pair serves a client that names no host. Empty only with `acme`. */
  readonly certificates: readonly { readonly certificate: string; readonly key: string }[];
}

export interface PlannedCapability {
  readonly name: string;
  readonly schema: string;
  readonly compatible: readonly string[];
}

/** Frozen at planning, in milliseconds. */
export interface PhaseDeadlines {
  readonly materializeMs: number;
  readonly sealMs: number;
  readonly startMs: number;
  readonly warmingMs: number;
  readonly handoverMs: number;
  /** Term of a `relinquish`: how long the incumbent waits for its answer's consequence. */
  readonly relinquishMs: number;
  readonly readyMs: number;
  readonly routeMs: number;
  readonly stopMs: number;
}
