import { type EnginePorts, type FleetPorts, MachineSilent } from '@idunn/authority';
import { type Clock, type Json, publicKeyOf } from '@idunn/kernel';
import {
  type Callee,
  type Caller,
  createHub,
  createResponder,
  type DropReason,
  type MachineWire,
  readsOf,
  remotePorts,
  servePorts,
} from '@idunn/machine';
import {
  agentPortsOf,
  FaultyNetwork,
  MemoryRegistry,
  TEST_GREETING,
  TEST_WELCOME,
  testKey,
} from '@idunn/machine/testing';
import { fakePorts } from '../../ports/all.ts';
import { EngineInstance, silence } from '../../ports/engine-instance.ts';
import type { Scenario } from '../../scenario.ts';
import { dice } from '../../seed.ts';
import { Simulation } from '../../simulation.ts';
import type { World } from '../../world/world.ts';
import { EPOCH_MS, RAVEN } from './link.ts';
import { COMMAND_MS } from './script.ts';
import { fleetOf, twoMachines } from './two-machines.ts';

const [HUB_KEY, AGENT_KEY] = [testKey('hub'), testKey('agent')];
const AGENT_AHEAD_MS = 9_000_000;
const AGENT_DOWN_MS = 300;
const STORM_MS = 15_000;

export const INJECTED_FAULTS = ['storm', 'reset', 'delay', 'cut', 'half-close', 'hub-crash', 'agent-restart'] as const;

export interface ProtocolScript {
  readonly scenario: Scenario;
  /** There is a point before each call of the command leaves the hub, and one after the agent has carried it out. */
  readonly injectedFaults: readonly { readonly what: (typeof INJECTED_FAULTS)[number]; readonly point: number }[];
  /** Variants that break the protocol. */
  readonly caller?: (caller: Caller) => Caller;
  readonly responderClock?: (clock: Clock) => Clock;
}

/** The real engine, remote ports, hub, responder and served ports over a faulty wire. The drivers are simulated. */
export class ProtocolRun {
  readonly sim: Simulation;
  readonly network: FaultyNetwork;
  /** The guarantees of the protocol that were broken. */
  readonly broken: string[] = [];
  readonly points: string[] = [];
  readonly counts = { struck: 0, sessions: 0, late: 0, givenUp: 0, neverBegun: 0 };
  readonly #script: ProtocolScript;
  readonly #book = new MemoryRegistry();
  readonly #drops: Readonly<Record<DropReason, number>>[] = [];
  /** By the number that each call carries as its last argument here. */
  readonly #calls: { isGivenUp: boolean; isBegun: boolean }[] = [];
  #hubWires: MachineWire[] = [];
  #agent: { readonly listeners: World['listeners']; readonly kill: () => void } | null = null;
  #ids = 0;

  constructor(script: ProtocolScript) {
    this.#script = script;
    // This only tells the checkers that the run is not faultless.
    const cuts = [{ atMs: COMMAND_MS, forMs: 0, noticedAfterMs: 0 }];
    this.sim = new Simulation({ ...script.scenario, cuts }, { ports: (given) => this.#startHub(given) });
    this.network = new FaultyNetwork(this.sim.time.timers);
    this.#book.set(RAVEN, { publicKey: publicKeyOf(AGENT_KEY.privateKey) });
  }

  dropped(reason: DropReason): number {
    return this.#drops.reduce((sum, drops) => sum + drops[reason], 0);
  }

  #startHub(given: EnginePorts): FleetPorts {
    const { sim, network, counts } = this;
    // The last daemon's sockets close with its process, which has said and heard nothing since it died.
    for (const wire of this.#hubWires) wire.close();
    const wires: MachineWire[] = [];
    this.#hubWires = wires;
    const isAlive = (): boolean => this.#hubWires === wires && sim.engine !== null;
    const edges = { clock: given.clock, timers: given.timers, ids: given.ids, log() {} };
    const names = { fleet: 'simulated', machine: 'local' };
    const hub = createHub({ ...edges, ...names, key: HUB_KEY, book: this.#book, welcome: () => TEST_WELCOME });
    this.#drops.push(hub.dropped);
    network.accept = (wire) => {
      wires.push(wire);
      hub.accept(whileAlive(wire, isAlive, (text) => void (kindOf(text) === 'late' && (counts.late += 1))));
    };
    const real = hub.caller(RAVEN);
    const call: Caller['call'] = async ({ method, args }, deps) => {
      const known = { isGivenUp: false, isBegun: false };
      this.#point('before', method);
      const wasAttached = real.standing().kind === 'attached';
      return real.call({ method, args: [...args, this.#calls.push(known) - 1] }, deps).catch((fault: unknown) => {
        known.isGivenUp = fault instanceof MachineSilent;
        if (known.isGivenUp && wasAttached) counts.givenUp += 1;
        if (known.isGivenUp && wasAttached && !known.isBegun) counts.neverBegun += 1;
        throw fault;
      });
    };
    const caller = this.#script.caller?.({ ...real, call }) ?? { ...real, call };
    const remote = remotePorts(caller, { ...edges, machine: RAVEN, isHere: () => true });
    const { local, raven } = twoMachines(sim.world, given);
    // The world has one listener of each kind, and the agent outlives the daemon. The engine sets the observer's later.
    if (this.#agent === null) sim.time.after(0, () => this.#startAgent(given));
    else Object.assign(sim.world.listeners, this.#agent.listeners);
    const release = { ...remote.release, plan: raven.release.plan.bind(raven.release) };
    // Not a spread: the optional ports appear with the agent's greeting. The daemon's own part of a removal is local.
    const own = { release: { value: release }, removal: { value: raven.removal } };
    return fleetOf(given, sim.shapes, { local, raven: Object.create(remote, own) });
  }

  #startAgent(given: EnginePorts): void {
    const { world, shapes, time, clients } = this.sim;
    const instance = new EngineInstance(world, { injection: () => 'go', garbles: () => false }, () => {});
    const ids = { fresh: (prefix: string) => `${prefix}-agent-${(this.#ids += 1)}` };
    const own = fakePorts(world, instance, { shapes, clients, store: given.store, ids });
    const { removal: _, ...drivers } = twoMachines(world, own).raven;
    const clock = { ...time.clock, monotonicMs: () => time.monotonicMs + AGENT_AHEAD_MS };
    const ports = agentPortsOf(drivers);
    const served = servePorts(ports, { clock, timers: own.timers });
    const answer: Callee['answer'] = async ({ method, args }, deps) => {
      const known = this.#calls[Number(args.at(-1))] ?? { isGivenUp: true, isBegun: false };
      if (known.isGivenUp) this.broken.push(`${method} was begun after the hub gave it up`);
      if (known.isBegun) this.broken.push(`${method} was begun twice`);
      known.isBegun = true;
      const value: Json = await served.answer({ method, args: args.slice(0, -1) }, deps);
      this.#point('after', method);
      return instance.alive ? value : silence();
    };
    const responder = createResponder({
      ids,
      key: AGENT_KEY,
      timers: own.timers,
      dial: this.network.dial,
      log() {},
      clock: this.#script.responderClock?.(clock) ?? clock,
      joined: { fleet: 'simulated', machine: RAVEN, hubKey: publicKeyOf(HUB_KEY.privateKey) },
      callee: { ...served, answer },
      greeting: () => {
        this.counts.sessions += 1;
        return { ...TEST_GREETING, bootId: world.bootOf(RAVEN), reads: readsOf(ports) };
      },
    });
    this.#drops.push(responder.dropped);
    const kill = (): void => {
      instance.die('killed');
      responder.close();
      time.after(AGENT_DOWN_MS, () => this.#startAgent(given));
    };
    this.#agent = { listeners: { ...world.listeners }, kill: () => instance.alive && kill() };
  }

  #point(when: 'before' | 'after', method: string): void {
    if (method === 'agent.roundTrip' || this.sim.time.nowMs < EPOCH_MS + COMMAND_MS) return;
    // A call that a stopped service waits for has a prefix, and is the same point.
    const passed = this.points.push(`${when} ${method.replace(/^\w+:/, '')}`);
    for (const { what, point } of this.#script.injectedFaults) if (point === passed) this.#strike(what);
  }

  #strike(what: (typeof INJECTED_FAULTS)[number]): void {
    const { network, sim } = this;
    const during = (ms: number, mend = (): void => {}): void => {
      sim.world.ledger.note({ kind: 'link', machine: RAVEN, up: false });
      sim.time.after(ms, () => {
        mend();
        sim.world.ledger.note({ kind: 'link', machine: RAVEN, up: true });
      });
    };
    const cut = (ms: number): void => {
      network.cut();
      during(ms, () => network.heal());
    };
    this.counts.struck += 1;
    switch (what) {
      case 'storm': {
        const roll = dice(this.points.length);
        network.faults = {
          delayMs: () => (roll.hits(0.01) ? roll.between(500, 3_000) : roll.between(0, 3)),
          doubles: () => roll.hits(0.1),
          loses: () => roll.hits(0.03),
          replays: () => roll.hits(0.1),
        };
        return during(STORM_MS, () => void (network.faults = {}));
      }
      case 'reset':
        network.reset();
        return during(0);
      case 'delay':
        return cut(2_500);
      case 'cut':
        return cut(STORM_MS);
      // Only the hub's end is reset, so what is under way reaches an agent that still believes in its session.
      case 'half-close':
        cut(3_000);
        return queueMicrotask(() => network.newest?.hub.close());
      case 'hub-crash':
        sim.crash('in a call to raven');
        return during(0);
      case 'agent-restart':
        this.#agent?.kill();
        return during(AGENT_DOWN_MS);
    }
  }
}

function whileAlive(wire: MachineWire, isAlive: () => boolean, see: (text: string) => void): MachineWire {
  return {
    backlog: 0,
    send: (text) => void (isAlive() && wire.send(text)),
    close: () => wire.close(),
    listen: (on) =>
      wire.listen({
        message(text) {
          see(text);
          if (isAlive()) on.message(text);
        },
        closed: () => void (isAlive() && on.closed()),
      }),
  };
}

function kindOf(frame: string): string | undefined {
  const { payload } = JSON.parse(frame);
  return payload && JSON.parse(Buffer.from(payload, 'base64').toString()).message.kind;
}
