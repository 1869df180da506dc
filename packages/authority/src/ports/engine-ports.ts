import type { Clock, Ids, RecordStore, Timers } from '@idunn/kernel';
import type { ContractPort, ExternalProbe, ReleasePort } from '@idunn/release';
import { targetOf } from '../model/replica-name.ts';
import type { ChannelPort } from './channel-port.ts';
import type { FreezePort } from './freeze-port.ts';
import type { HomePort } from './home-port.ts';
import type { JobPort } from './job-port.ts';
import type { LeasePort } from './lease-port.ts';
import type { Helper, LinkPort } from './link-port.ts';
import type { MachineLink } from './machine-link.ts';
import type { MigrationPort } from './migration-port.ts';
import type { ObserverPort } from './observer-port.ts';
import type { PolicyPort } from './policy-port.ts';
import type { RemovalPort } from './removal-port.ts';
import type { ReplicaPort } from './replica-port.ts';
import type { RestorePort } from './restore-port.ts';
import type { RevocationPort } from './revocation-port.ts';
import type { RoutePort } from './route-port.ts';
import type { SitePort } from './site-port.ts';
import type { TrustPort } from './trust-port.ts';
import type { WorkloadPort } from './workload-port.ts';

/**
 * The ports of one machine. Every answer is a promise, so that a connection may carry the call. The exceptions are
 * `capabilities`, `presence`, `listened` and `standing`: a driver answers them from its copy of what it last heard.
 */
export interface MachinePorts {
  readonly release: ReleasePort;
  readonly workload: WorkloadPort;
  readonly channel: ChannelPort;
  readonly lease: LeasePort;
  readonly route: RoutePort;
  /** Without it, `idunn restore` is refused. */
  readonly restore?: RestorePort;
  /** Left out where the drivers keep nothing of a target once its activations are retired. */
  readonly removal?: RemovalPort;
  /** Without it, a plan that has jobs is refused. */
  readonly jobs?: JobPort;
  /** Without it, a static release is refused. */
  readonly site?: SitePort;
  /** Without it, a deployment that needs a migration is refused. */
  readonly migration?: MigrationPort;
  /** Without it, contract documents that differ cannot be compared. */
  readonly contracts?: ContractPort;
  /** Only another machine has one. Every call of its ports may then throw `MachineSilent`. */
  readonly link?: MachineLink;
}

/** Everything that the engine may touch. It holds no other way to the world. */
export interface FleetPorts {
  /**
   * Answers the same object for the same machine, also once it is removed; the engine subscribes to each object once.
   * A name that no other machine has means the engine's own machine.
   */
  on(machine: string): MachinePorts;
  /** The machine that the target's binding names now. The engine's `TargetMachines` knows where the target is. */
  machineOf(target: string): string;
  /** The other machines, also those that have no target now. */
  otherMachines?(): readonly string[];
  readonly clock: Clock;
  readonly timers: Timers;
  readonly ids: Ids;
  /** Opened with `RECORD_KINDS`. */
  readonly store: RecordStore;
  readonly freeze: FreezePort;
  /** Looks at a provider outside the fleet once: why it is not healthy, or `null`. Without it, none is. */
  readonly probe?: ((probe: ExternalProbe) => Promise<string | null>) | undefined;
  /** A directory of the fleet whose disk is full, or `null`. Without it, no disk is looked at. */
  readonly fullDisk?: (() => Promise<string | null>) | undefined;
  /** Without it, no target has a policy. */
  readonly policies?: PolicyPort | undefined;
  /** Without it, a policy's `[trust]` is not looked at. */
  readonly trust?: TrustPort | undefined;
  /** The region. Without it, a plan that has `region` is refused. */
  readonly home?: HomePort | undefined;
  /**
   * The observer that correlates this target: the observer program's link, or for the observer's own target the
   * daemon's bootstrap correlation. The same object for every call with the same target; the engine subscribes to each
   * object once.
   */
  observerFor(target: string): ObserverPort;
  readonly replicas?: ReplicaPort;
  /** Without it, records from before a revocation know nothing of it. */
  readonly revocations?: RevocationPort | undefined;
  /** The links to the fleet's helpers, whose loss is an incident; what is left out is not looked at. */
  readonly links?: Readonly<Partial<Record<Helper, LinkPort>>>;
}

/** The short form for a fleet whose targets all run on the engine's own machine. */
export interface EnginePorts extends Omit<FleetPorts, 'on' | 'machineOf'>, MachinePorts {}

export function fleetPortsOf(ports: FleetPorts | EnginePorts, machine: string): FleetPorts {
  if ('on' in ports) return ports;
  // Named one by one, because a spread would lose the methods and getters of a class.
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
  /** The observer's own target; every other target waits for it. `null` where none is managed here. */
  readonly observerTarget: string | null;
  /** Every target that has a binding. A command for another is refused before anything durable. */
  readonly targets: () => readonly string[];
  /** Somebody is told of incidents, and `noteTold` says when: what was not taken is kept and told again. */
  readonly notifies?: boolean;
  /** Commands that may wait behind the one at work on a target, at most `QUEUE_LIMIT`, which is also the default. */
  readonly queueDepth?: () => number;
  /** Told of a fault of the store or of our own code; the target pauses and tries again. For the daemon's log. */
  readonly onFault?: (fault: unknown, target: string) => void;
}
