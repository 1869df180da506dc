import type { EnginePorts, FleetPorts, MachinePorts, ObserverPort } from '@idunn/authority';
import { absent, type Evidence, seen, unknown } from '@idunn/kernel';
import type { IncarnationKey } from '@idunn/readiness';
import type { Scenario } from '../../scenario.ts';
import type { World } from '../../world/world.ts';
import { CutLink, RAVEN, type RavenNetwork } from './link.ts';

type Subscribing<Event> = { subscribe(listener: (event: Event) => void): void };

/**
 * The simulated ports, which take one listener each, as those of two machines. Each hears only of its own programs.
 * The state of a target lies on the machine that it first ran on.
 */
export function twoMachines(world: World, ports: EnginePorts): Record<'local' | typeof RAVEN, MachinePorts> {
  const shared = <Event extends { activation: string }, Port extends Subscribing<Event>>(port: Port) => {
    const listeners = new Map<string, (event: Event) => void>();
    port.subscribe((event) => listeners.get(world.machineOf(event.activation))?.(event));
    return (machine: string): Port => ({
      ...port,
      subscribe: (listener: (event: Event) => void) => void listeners.set(machine, listener),
    });
  };
  const [workloadOn, channelOn] = [shared(ports.workload), shared(ports.channel)];
  const { release, lease, route, jobs, removal, migration, restore, site, upkeep } = ports;
  const on = (machine: string): MachinePorts => ({
    release,
    route,
    workload: workloadOn(machine),
    channel: channelOn(machine),
    lease: {
      ...lease,
      async readClaim(state) {
        const claim = await lease.readClaim(state);
        return claim.kind === 'seen' && stateIsOn(world, claim.value.target) !== machine ? absent : claim;
      },
    },
    ...(jobs && { jobs }),
    ...(removal && { removal }),
    ...(migration && { migration }),
    ...(restore && { restore }),
    ...(site && { site }),
    ...(upkeep && { upkeep }),
  });
  return { local: on('local'), raven: on(RAVEN) };
}

function stateIsOn(world: World, target: string): string {
  const first = [...world.processes.values()].find(({ activation }) => activation.target === target);
  return world.stateOf(target).machine ?? world.machineOf(first?.id ?? '');
}

/** The fleet's ports: a target is bound to the machine that its shape names now. */
export const fleetOf = (
  ports: EnginePorts,
  shapes: Scenario['shapes'],
  machines: ReturnType<typeof twoMachines>,
): FleetPorts => ({
  ...ports,
  machineOf: (target) => shapes[target]?.machine ?? 'local',
  on: (name) => (name === RAVEN ? machines.raven : machines.local),
  otherMachines: () => [RAVEN],
});

/** The fleet's ports with raven behind the network, for one instance of the engine. */
export function behindNetwork(world: World, network: RavenNetwork, shapes: Scenario['shapes'], ports: EnginePorts) {
  const session = new CutLink(world, network, (ms, fire) => void ports.timers.after(ms, fire));
  const { local, raven } = twoMachines(world, ports);
  const isThere = (activation: string): boolean => world.machineOf(activation) === RAVEN;
  const far = <Port extends object>(port: Port): Port =>
    new Proxy(port, {
      get(_, name: string) {
        const member: unknown = Reflect.get(port, name);
        if (typeof member !== 'function') return member;
        if (name === 'presence') return presence;
        if (name === 'watch') return (handle: unknown) => session.send(() => member(handle));
        if (name === 'subscribe') {
          return (listener: (event: unknown) => void) =>
            member((event: unknown) => session.send(() => listener(event)));
        }
        // The daemon removes its own part of a target alone once the machine is destroyed.
        if (/^remove(?:State|Files)$/.test(name) && network.removed?.destroyed === true) return member;
        // The watch looks at a state for ever, so a cut at such a call could outlast the run.
        return (...words: unknown[]) => session.call(name === 'look' ? null : name, () => member(...words));
      },
    });

  let frozenAtMs = 0;
  const words = new Map<string, ReturnType<MachinePorts['channel']['presence']>>();
  const heard = new Map<IncarnationKey, ReturnType<ObserverPort['read']>>();
  const observer = ports.observerFor('any');
  function presence(activation: string): ReturnType<MachinePorts['channel']['presence']> {
    if (session.isFlowing) return raven.channel.presence(activation);
    const word = words.get(activation) ?? unknown('its machine is silent');
    return word.kind === 'seen' ? seen({ ...word.value, ageMs: world.time.monotonicMs - frozenAtMs }) : word;
  }
  /** The observer gets a program's presence only through its agent. */
  const read: ObserverPort['read'] = (key) => {
    const now = observer.read(key);
    if (session.isFlowing || now.kind !== 'seen' || !isThere(now.value.activation ?? '')) return now;
    const before: Evidence<typeof now.value> = heard.get(key) ?? absent;
    const isSame = before.kind === 'seen' && before.value.activation === now.value.activation;
    return isSame ? before : seen({ ...now.value, present: null, ready: null });
  };
  session.on = {
    frozen() {
      frozenAtMs = world.time.monotonicMs;
      for (const id of world.processes.keys()) words.set(id, raven.channel.presence(id));
      for (const key of world.projections.keys()) heard.set(key, observer.read(key));
    },
    lost() {
      words.clear();
      for (const id of world.processes.keys()) if (isThere(id)) void raven.channel.close(id);
    },
    heard() {
      for (const key of world.projections.keys()) world.listeners.correlated(key);
    },
  };
  const behind = Object.fromEntries(Object.entries(raven).map(([name, port]) => [name, far(port)]));
  const hearing = { ...observer, read };
  const machines = { local, raven: { ...raven, ...behind, link: session } };
  return { ...fleetOf(ports, shapes, machines), observerFor: () => hearing };
}
