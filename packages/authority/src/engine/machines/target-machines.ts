import { isRevoked } from '../../decisions/checks/permit.ts';
import { followsBinding, mayMove } from '../../decisions/machine/moving.ts';
import { silenceOf } from '../../decisions/machine/silence.ts';
import { hiddenBy, type IncidentCode } from '../../model/incident-code.ts';
import { targetOf } from '../../model/replica-name.ts';
import { isCluster } from '../../ports/capabilities.ts';
import type { FleetPorts, MachinePorts } from '../../ports/engine-ports.ts';
import type { MachineLink } from '../../ports/machine-link.ts';
import { onDuty, servedSite, type TargetRecord } from '../../records/target.ts';
import type { TransactionRecord } from '../../records/transaction.ts';
import type { Causes } from '../incidents/incident-tracker.ts';
import { MachineLiveness, SILENT_INCIDENT_MS } from './liveness.ts';

interface HostedTarget {
  readonly target: string;
  readonly record: { readonly value: TargetRecord } | null;
  readonly firstInQueue: TransactionRecord | null;
  readonly runs: { readonly size: number };
}

interface Deps {
  readonly actors: ReadonlyMap<string, HostedTarget>;
  /** Called when the engine first sees this machine. */
  met(machine: MachinePorts): void;
  /** Called when the machine's connection status changes, or its silence becomes an incident. */
  changed(machine: string, there: readonly HostedTarget[], anew: boolean): void;
  barred(): Parameters<typeof isRevoked>[0]['barred'];
}

/** Tracks each target's machine and whether that machine responds. Empty in a single-machine fleet. */
export class TargetMachines {
  /**
   * The given ports, except that `machineOf` returns the machine where the target may have processes, regardless of its
   * current binding.
   */
  readonly ports: FleetPorts;
  readonly #given: FleetPorts;
  readonly #around: Deps;
  readonly #byLink = new Map<MachineLink, MachineLiveness>();

  constructor(given: FleetPorts, deps: Deps) {
    this.#given = given;
    this.#around = deps;
    const machineOf = (target: string): string => this.#placeOf(target);
    this.ports = Object.assign(Object.create(given) as FleetPorts, { machineOf, on: given.on.bind(given) });
  }

  /** `null` on the engine's own machine. */
  of(target: string): MachineLiveness | null {
    return this.named(this.#placeOf(targetOf(target)));
  }

  named(name: string): MachineLiveness | null {
    const machine = this.#given.on(name);
    const { link } = machine;
    if (link === undefined) return null;
    const existing = this.#byLink.get(link);
    if (existing !== undefined) return existing;
    const hostedTargets = (): HostedTarget[] =>
      [...this.#around.actors.values()].filter((actor) => this.of(actor.target) === liveness);
    const liveness: MachineLiveness = new MachineLiveness(name, link, this.#given, {
      isCluster: isCluster(machine),
      isAtWork: () => hostedTargets().some(({ runs }) => runs.size > 0),
      changed: (anew) => this.#around.changed(name, hostedTargets(), anew),
    });
    this.#byLink.set(link, liveness);
    this.#around.met(machine);
    return liveness;
  }

  /** Returns the binding's machine if that machine or the planned one differs from the recorded machine. */
  boundTo({ target, machine }: TargetRecord, planned = machine): string | undefined {
    const bound = this.#given.machineOf(targetOf(target));
    const isOther = (name: string): boolean => this.#given.on(name).link !== this.#given.on(machine).link;
    return isOther(bound) || isOther(planned) ? bound : undefined;
  }

  /** The incident causes that a silent machine adds to a target, or `null` while the machine responds. */
  troubles({ target, record, runs }: HostedTarget): { causes: Causes; unsure: ReadonlySet<IncidentCode> } | null {
    const machine = this.of(target)?.evidence;
    if (machine === undefined || machine.standing === 'attached' || machine.standing === 'destroyed') return null;
    const serving = record === null ? null : (onDuty(record.value) ?? servedSite(record.value));
    if (serving === null && runs.size === 0) return null;
    const causes = new Map<IncidentCode, string>();
    const { code, reason } = silenceOf(machine);
    const isDue = this.#given.clock.monotonicMs() - machine.sinceMs >= SILENT_INCIDENT_MS;
    if (isDue || code === 'machine-removed') causes.set(code, reason);
    if (serving !== null && isRevoked({ barred: this.#around.barred() }, serving.build)) {
      const peer = machine.isCluster ? 'API server' : 'agent';
      causes.set('release-revoked', `Its revoked build may still run on ${machine.name}, until that ${peer} is back.`);
    }
    return { causes, unsure: new Set([code, ...hiddenBy(['agent-silent'])]) };
  }

  stop(): void {
    for (const liveness of this.#byLink.values()) liveness.stop();
  }

  /** A deployment or a restore plans for the binding's machine if the target may move, and then moves the record. */
  #placeOf(target: string): string {
    const actor = this.#around.actors.get(target);
    const record = actor?.record?.value;
    const isFree = record === undefined || (mayMove(record) && isPlanning(actor?.firstInQueue ?? null));
    return isFree ? this.#given.machineOf(target) : record.machine;
  }
}

const isPlanning = (firstInQueue: TransactionRecord | null): boolean =>
  firstInQueue !== null &&
  followsBinding(firstInQueue) &&
  (firstInQueue.state.phase === 'queued' || firstInQueue.state.phase === 'planned');
