import { type MachinePorts, machineFor } from '../ports/engine-ports.ts';
import type { ObserverEvent, ObserverPort } from '../ports/observer-port.ts';
import type { RouteEvent } from '../ports/route-port.ts';
import type { TargetActor } from './actor/actor.ts';
import type { EngineCore } from './core.ts';
import type { RouteWatch } from './incidents/route-watch.ts';
import type { VerdictWatch } from './incidents/verdict-watch.ts';
import type { ReplicaEjection } from './replicas/ejection.ts';
import type { ReplicaCoordinator } from './replicas/replica-coordinator.ts';

interface Audience {
  readonly actors: ReadonlyMap<string, TargetActor>;
  readonly replicas: ReplicaCoordinator;
  readonly routes: RouteWatch;
  readonly ejection: ReplicaEjection;
  readonly verdicts: VerdictWatch;
}

/** Dispatches the events of drivers and observers to the affected actors. */
export class Subscriptions {
  readonly machines = new Set<MachinePorts>();
  /** True while the link to the observer of the fleet's services is down. */
  linkDown = false;
  readonly #observers = new Set<ObserverPort>();
  readonly #core: EngineCore;
  readonly #to: Audience;

  constructor(core: EngineCore, to: Audience) {
    this.#core = core;
    this.#to = to;
    const { ports, reader } = core;
    this.followMachine(ports.on(reader.options.machine));
    ports.home?.subscribe((target) => to.actors.get(target)?.dropReadings());
    ports.sleep?.subscribe((target) => {
      for (const actor of to.replicas.actorsOf(target)) {
        actor.restarts.forgetLease();
        actor.wake();
      }
    });
  }

  follow(target: string): void {
    const observer = this.#core.ports.observerFor(target);
    if (!this.#observers.has(observer)) {
      this.#observers.add(observer);
      observer.subscribe((event) => this.#ofObserver(observer, event));
    }
    this.followMachine(machineFor(this.#core.ports, target));
  }

  followMachine(machine: MachinePorts): void {
    if (this.machines.has(machine)) return;
    this.machines.add(machine);
    machine.route.subscribe?.((event) => this.#ofRoute(machine, event));
    machine.workload.subscribe((event) => {
      if (this.#core.stopped) return;
      for (const actor of this.#to.replicas.actorsOf(event.target)) actor.dropReadings();
    });
    machine.channel.subscribe((event) => {
      if (this.#core.stopped) return;
      for (const actor of this.#to.replicas.actorsOf(event.target)) {
        if (event.kind === 'first-write') actor.wrote(event.activation, { epoch: event.epoch, atMs: event.atMs });
        if (event.kind === 'closed') actor.closed(event.activation);
        actor.wake();
      }
    });
  }

  #ofObserver(observer: ObserverPort, event: ObserverEvent): void {
    if (this.#core.stopped) return;
    const { actors, replicas, verdicts } = this.#to;
    if (event.kind === 'correlation') {
      const { incarnation } = event.correlation;
      const target = incarnation.slice(0, incarnation.lastIndexOf('@'));
      for (const actor of replicas.actorsOf(target)) actor.wake();
      verdicts.heard(target);
      for (const actor of replicas.actorsOf(target).slice(1)) verdicts.heard(actor.target);
      return this.#to.ejection.look(target);
    }
    const { observerTarget } = this.#core.reader.options;
    if (observerTarget === null || observer !== this.#core.ports.observerFor(observerTarget)) {
      this.linkDown = event.state === 'down';
      verdicts.link(event.state);
    }
    for (const actor of actors.values()) {
      if (event.state === 'up') actor.linked();
      else actor.wake();
    }
  }

  #ofRoute(machine: MachinePorts, event: RouteEvent): void {
    if (this.#core.stopped) return;
    const isLinked = event.kind === 'link' && event.state === 'up';
    if (isLinked || event.kind === 'certificates' || event.kind === 'faults') this.#to.routes.look();
    if (isLinked) this.#to.ejection.resend();
    for (const actor of this.#to.actors.values()) {
      if (event.kind === 'link' && machineFor(this.#core.ports, actor.target) !== machine) continue;
      if (isLinked) actor.linked();
      else if (event.kind === 'link') actor.dropReadings();
      else if (event.kind === 'drained') actor.drained(event.incarnation);
    }
  }
}
