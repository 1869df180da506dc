import type { ExternalProbe, Plan, StateContract } from '@idunn/config';
import type { Clock, Ids, Outcome, RecordStore, Timers } from '@idunn/kernel';
import type { ContractPort, ReleasePort } from '@idunn/release';
import { targetOf } from '../model/replica-name.ts';
import type { ChannelPort } from './channel-port.ts';
import type { FreezePort } from './freeze-port.ts';
import type { HomePort } from './home-port.ts';
import type { BoundJobsPort, JobPort } from './job-port.ts';
import type { LeasePort } from './lease-port.ts';
import type { Helper, LinkPort } from './link-port.ts';
import type { MachineLink } from './machine-link.ts';
import type { DroppedData, MigrationPort } from './migration-port.ts';
import type { ObserverPort } from './observer-port.ts';
import type { PolicyPort } from './policy-port.ts';
import type { RemovalPort } from './removal-port.ts';
import type { RehearseWithReplay, ReplayPort } from './replay-port.ts';
import type { ReplicaPort } from './replica-port.ts';
import type { RestorePort } from './restore-port.ts';
import type { RevocationPort } from './revocation-port.ts';
import type { RoutePort } from './route-port.ts';
import type { PreviousSecretsPort } from './secrets-port.ts';
import type { SitePort } from './site-port.ts';
import type { SleepPort } from './sleep-port.ts';
import type { TrustPort } from './trust-port.ts';
import type { WatchPort } from './watch-port.ts';
import type { WorkloadPort } from './workload-port.ts';

/**
 * The ports of one machine. Every method returns a promise, so that the call can go over a connection. The exceptions
 * are `capabilities`, `presence`, `listened` and `standing`, which a driver serves from its local copy.
 */
export interface MachinePorts {
  readonly release: ReleasePort;
  readonly workload: WorkloadPort;
  readonly channel: ChannelPort;
  readonly lease: LeasePort;
  readonly route: RoutePort;
  /** If omitted, `idunn restore` is refused. */
  readonly restore?: RestorePort;
  /** Omitted if the drivers keep nothing of a target once its activations are retired. */
  readonly removal?: RemovalPort;
  /** If omitted, a plan that has jobs is refused. */
  readonly jobs?: JobPort;
  /** If omitted, a static release is refused. */
  readonly site?: SitePort;
  /** If omitted, a deployment that needs a migration is refused. */
  readonly migration?: MigrationPort;
  /** Backs up a service that runs, before this commit is deployed. If omitted, no such backup is taken. */
  readonly backUpLive?: (target: string, commit: string, signal: AbortSignal) => Promise<Outcome<unknown>>;
  /** The data that a recipe's running containers have outside their stores. */
  readonly ownData?: (target: string) => Promise<readonly DroppedData[]>;
  /** If omitted, no logged requests are replayed against a new build. */
  readonly replay?: ReplayPort;
  /** If omitted, a replay always starts the program again. */
  readonly rehearseWithReplay?: RehearseWithReplay;
  /** If omitted, contract documents that differ cannot be compared. */
  readonly contracts?: ContractPort;
  /** Closes a state's open files. Omitted if the lease driver keeps none open. */
  readonly upkeep?: { closeState(target: string, state: StateContract): Promise<null> };
  /** Only a remote machine has a link. Every call to its ports may throw `MachineSilent`. */
  readonly link?: MachineLink;
}

/** Everything that the engine may touch. It has no other access to the world. */
export interface FleetPorts {
  /**
   * Returns the same object for the same machine, even after the machine is removed. The engine subscribes to each
   * object once. A name that matches no remote machine means the engine's own machine.
   */
  on(machine: string): MachinePorts;
  /**
   * The machine that the target's binding names now. The engine's `TargetMachines` tracks where the target actually is.
   */
  machineOf(target: string): string;
  /** The other machines, including those that have no target now. */
  otherMachines?(): readonly string[];
  readonly clock: Clock;
  readonly timers: Timers;
  readonly ids: Ids;
  /** Opened with `RECORD_KINDS`. */
  readonly store: RecordStore;
  readonly freeze: FreezePort;
  /**
   * Probes a provider outside the fleet once. Returns why it is unhealthy, or `null`. Without this function, no such
   * provider is healthy.
   */
  readonly probe?: ((probe: ExternalProbe) => Promise<string | null>) | undefined;
  /** Returns a fleet directory whose disk is full, or `null`. Without this function, no disk is checked. */
  readonly fullDisk?: (() => Promise<string | null>) | undefined;
  /** If omitted, no target has a policy. */
  readonly policies?: PolicyPort | undefined;
  /** If omitted, a policy's `[trust]` is ignored. */
  readonly trust?: TrustPort | undefined;
  /** If omitted, jobs come only from plans, and none from a binding. */
  readonly boundJobs?: BoundJobsPort | undefined;
  /** The lasting consents of the target's binding. Intake adds them to each command. */
  readonly consents?: ((target: string) => readonly string[]) | undefined;
  /** If omitted, no target sleeps. */
  readonly sleep?: SleepPort | undefined;
  /**
   * Whether the target's deployment only resumes it after a move: with the code that ran on this data a moment ago,
   * and while the old machine keeps that data.
   */
  readonly isResuming?: ((target: string) => boolean) | undefined;
  /** If omitted, only the newest releases are retained. */
  readonly watch?: WatchPort | undefined;
  /** If omitted, every launch gets the current values of its secrets. */
  readonly secrets?: PreviousSecretsPort | undefined;
  /**
   * Returns a warning that applies if the plan goes live, or `null`. `retained` is the release of a rollback. An
   * automatic one may start with previous values of secrets.
   */
  readonly planWarning?:
    | ((plan: Plan, retained?: string, hasPreviousSecrets?: boolean) => Promise<string | null>)
    | undefined;
  /** Returns a warning that applies if the plan fails, or `null`. */
  readonly possibleCause?:
    | ((plan: Plan, deployment: { readonly endsRestore: boolean }) => Promise<string | null>)
    | undefined;
  /** The region. If omitted, a plan that has `region` is refused. */
  readonly home?: HomePort | undefined;
  /**
   * The observer for this target: the link to the observer program, or the daemon's bootstrap correlation for the
   * observer's own target. Returns the same object for the same target. The engine subscribes to each object once.
   */
  observerFor(target: string): ObserverPort;
  readonly replicas?: ReplicaPort;
  /** If omitted, restoring records from before a revocation loses that revocation. */
  readonly revocations?: RevocationPort | undefined;
  /** The links to the fleet's helpers. Losing one opens an incident. Omitted links are not monitored. */
  readonly links?: Readonly<Partial<Record<Helper, LinkPort>>>;
}

/** The short form for a fleet whose targets all run on the engine's own machine. */
export interface EnginePorts extends Omit<FleetPorts, 'on' | 'machineOf'>, MachinePorts {}

export function fleetPortsOf(ports: FleetPorts | EnginePorts, machine: string): FleetPorts {
  if ('on' in ports) return ports;
  // The ports are copied one by one, because a spread would lose the methods and getters of a class.
  const { clock, timers, ids, store, freeze, home, probe, policies, trust, revocations, links = {} } = ports;
  const observerFor = (target: string): ObserverPort => ports.observerFor(target);
  const machines = { on: () => ports, machineOf: () => machine };
  return {
    clock,
    timers,
    ids,
    store,
    freeze,
    home,
    probe,
    fullDisk: ports.fullDisk,
    boundJobs: ports.boundJobs,
    consents: ports.consents,
    sleep: ports.sleep,
    watch: ports.watch,
    secrets: ports.secrets,
    planWarning: ports.planWarning,
    possibleCause: ports.possibleCause,
    policies,
    trust,
    revocations,
    links,
    observerFor,
    ...machines,
  };
}

export const machineFor = (ports: FleetPorts, target: string): MachinePorts =>
  ports.on(ports.machineOf(targetOf(target)));

export interface EngineOptions {
  readonly fleet: string;
  readonly machine: string;
  /**
   * The observer's own target, which every other target waits for. `null` if this fleet does not manage an observer.
   */
  readonly observerTarget: string | null;
  /** Every target that has a binding. A command for any other target is refused before anything is stored. */
  readonly targets: () => readonly string[];
  /**
   * Incident notifications are enabled, and `noteTold` records each delivery. An undelivered notification is kept and
   * sent again.
   */
  readonly notifies?: boolean | (() => boolean);
  /**
   * How many commands may wait behind a target's running command. `QUEUE_LIMIT` is both the maximum and the default.
   */
  readonly queueDepth?: () => number;
  /** Called on a fault in the store or in Idunn's own code, for the daemon's log. The target pauses and retries. */
  readonly onFault?: (fault: unknown, target: string) => void;
}
