import type { Digest } from '@idunn/kernel';
import type {
  ArtifactSpec,
  CompiledFile,
  HealthContract,
  NamedGroup,
  PhaseDeadlines,
  PlannedCapability,
  PlannedContract,
  PlannedStep,
  RegionContract,
  RehearsalContract,
  ResourceLimits,
  RolloutContract,
  RouteContract,
  RunnerGrant,
  SecretGrant,
  StateContract,
  Steward,
  WritablePaths,
} from '@idunn/schemas/plan-types';
import type { Schedule } from '../schedule/schedule.ts';
import type { ManagerContract } from './drivers.ts';
import type { GraphContract } from './graph.ts';
import { migrationRuns, type TransitionContract } from './migration.ts';
import type { PackageContract } from './package.ts';
import type { PrebuiltContract } from './prebuilt.ts';
import type { LaunchProgram, LaunchValue } from './program.ts';
import type { SourceFacts } from './source-facts.ts';

export type * from '@idunn/schemas/plan-types';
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

export interface PinnedInput {
  readonly id: string;
  readonly url: string;
  readonly sha256: Digest;
  readonly maxBytes: number;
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

/** Only where the daemon is root. */
export interface WorkloadIdentity {
  /** The second takes turns with the first, so that a candidate never has its incumbent's user. */
  readonly users: readonly [NamedUser] | readonly [NamedUser, NamedUser];
  /** The primary group of both. */
  readonly group: NamedGroup;
}

/** How long the admitted process may be without a fresh, good word before it counts as failed. */
export interface ContinuityContract {
  /** `null`: a process that hangs is an incident and is left alone. */
  readonly failedAfterMs: number | null;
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
