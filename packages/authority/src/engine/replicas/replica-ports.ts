import { seen } from '@idunn/kernel';
import { isFurther, targetOf } from '../../model/replica-name.ts';
import { type FleetPorts, type MachinePorts, machineFor } from '../../ports/engine-ports.ts';
import type { ReplicaPort } from '../../ports/replica-port.ts';
import type { WorkloadPort } from '../../ports/workload-port.ts';
import type { Journal } from '../journal.ts';
import { type Sharing, sharedRoute } from './shared-route.ts';

export interface Family extends Sharing {
  /** True if the target may have further replicas. */
  isShared(): boolean;
}

/**
 * The ports as one replica sees them. Drivers get the target's name instead of the replica's, so all replicas share the
 * target's signer, secrets, users, logs, freezes and holds. A target with one replica calls the drivers directly.
 */
export function replicaPorts(
  ports: FleetPorts,
  journal: Journal,
  name: string,
  family: Family,
  replicas: ReplicaPort,
): FleetPorts {
  const target = targetOf(name);
  const real = (): MachinePorts => machineFor(ports, target);
  const running: WorkloadPort['running'] = async () => {
    const launches = await real().workload.running(target);
    if (launches.kind !== 'seen') return launches;
    const issued = await Promise.all(launches.value.map(({ activation }) => journal.read('activation', activation)));
    // A launch that belongs to no existing replica is assigned to the first replica, which ends it.
    const owners = await Promise.all(
      issued.map(async (record) => (record === null ? null : journal.read('target', record.value.target))),
    );
    return seen(launches.value.filter((_, index) => (owners[index]?.value.target ?? target) === name));
  };

  let shared: { readonly real: MachinePorts; readonly seen: MachinePorts } | null = null;
  function on(machineName: string): MachinePorts {
    const machine = ports.on(machineName);
    if (!(isFurther(name) || family.isShared()) || machine !== real()) return machine;
    if (shared?.real !== machine) {
      const workload = renamed(machine.workload, name, { running });
      const route = renamed(machine.route, name, sharedRoute(machine.route, name, family));
      shared = { real: machine, seen: renamed(machine, name, { workload, route }) };
    }
    return shared.seen;
  }
  return renamed(ports, name, { replicas, on });
}

/**
 * Wraps the port and applies `changes`. Its other methods, and those of nested ports, get the target's name instead of
 * the replica's.
 */
function renamed<T extends object>(port: T, name: string, changes: Partial<T> = {}): T {
  const target = targetOf(name);
  const translate = (arg: unknown): unknown => {
    if (typeof arg === 'object' && arg !== null && 'target' in arg && arg.target === name) return { ...arg, target };
    return arg === name ? target : arg;
  };
  return new Proxy(port, {
    get(_, key) {
      if (key in changes) return Reflect.get(changes, key);
      const part: unknown = Reflect.get(port, key);
      if (typeof part === 'function') return (...args: unknown[]): unknown => part.apply(port, args.map(translate));
      return isFurther(name) && PORTS_TAKING_TARGET.has(key) && part !== undefined
        ? renamed(part as object, name)
        : part;
    },
  });
}

/** The fleet's ports that take a target's name. */
const PORTS_TAKING_TARGET: ReadonlySet<string | symbol> = new Set<keyof FleetPorts>(['freeze', 'home']);
