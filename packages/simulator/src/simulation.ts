import {
  createEngine,
  type decide,
  type decideBatch,
  type decideContinuity,
  type EngineApi,
  type EngineEvent,
  type EnginePorts,
  type FleetPorts,
  QUEUE_LIMIT,
  RECORD_KINDS,
  type TransactionResult,
} from '@idunn/authority';
import type { RecordStore } from '@idunn/kernel';
import { check } from './checkers/check.ts';
import { admittedByTarget, unsettled } from './checkers/continuity.ts';
import type { Violation } from './checkers/types.ts';
import { type Backup, type FakeStore, type FakeStoreHook, fakeStore } from './fake-store.ts';
import { FaultInjector } from './fault-injector.ts';
import { StandInHome } from './home.ts';
import { Operators } from './operators.ts';
import { fakePorts } from './ports/all.ts';
import { EngineInstance } from './ports/engine-instance.ts';
import { Revoker } from './revoker.ts';
import { Rival } from './rival.ts';
import { lastFaultMs, type Scenario } from './scenario.ts';
import { done, schedule } from './schedule.ts';
import { dice } from './seed.ts';
import { type Struck, strike } from './strike.ts';
import type { FaultName, Strike } from './strikes.ts';
import { VirtualTime } from './virtual-time.ts';
import { Clients } from './world/clients.ts';
import { holderOf } from './world/find-process.ts';
import { observerReturned } from './world/observer-returned.ts';
import { answering, askAgain } from './world/record-commands.ts';
import { noteTold } from './world/record-events.ts';
import { silent, World } from './world/world.ts';

/** How long a dead engine stays down, and the virtual time at which a run is abandoned. */
const DOWN_MS = 25;
const RUN_LIMIT_MS = 400_000;
/** The extra time that a target gets to settle, because it may be waiting for its next restart. */
const SETTLE_LIMIT_MS = 700_000;
const SETTLE_STEP_MS = 5_000;
/** One in this many durable writes is checked against its schema and stored as text. */
const ENCODES_EVERY = 64;

export interface Report {
  readonly violations: readonly Violation[];
  /** Crash points that the run passed: one before and one after each effect and durable write. */
  readonly points: number;
  readonly results: readonly (TransactionResult | null)[];
  readonly world: World;
  /** For each command, the number of crash points that were passed when it was accepted. */
  readonly begun: readonly number[];
  /** The last reported phase when the scenario’s disruption struck. */
  readonly struckIn: string | null;
  /** For each order index: the code with which a rollout command was refused, or `null`. */
  readonly steered: ReadonlyMap<number, string | null>;
  readonly crashes: number;
  readonly acked: number;
  /** The run's faults: everything that its scenario did, and what effects and durable writes met. */
  readonly befell: readonly string[];
  /** Each transaction that was begun, by its kind. */
  readonly transactions: readonly Strike['kind'][];
  /** The engine's own exceptions, apart from the store's declared faults. There must be none. */
  readonly faults: readonly unknown[];
}

/** Variants of the decisions, for a run that should break a guarantee. */
export interface Broken {
  readonly decide?: typeof decide;
  readonly decideContinuity?: typeof decideContinuity;
  readonly decideBatch?: typeof decideBatch;
  /** Wraps the ports of one engine. */
  readonly ports?: (ports: EnginePorts) => EnginePorts | FleetPorts;
  /** Takes the place of `ports`, for a host with effects of its own. */
  readonly hosts?: (ports: EnginePorts, world: World, instance: EngineInstance) => EnginePorts | FleetPorts;
  /** For a run that includes parts of the daemon: the store's record kinds, and how to start each engine. */
  readonly kinds?: Parameters<typeof fakeStore>[0];
  readonly start?: (engine: EngineApi) => Promise<void>;
}

/** Runs a scenario in one simulated world, and starts a new engine whenever the last one dies. */
export class Simulation implements Struck {
  readonly #scenario: Scenario;
  readonly #broken: Broken;
  readonly time = new VirtualTime();
  readonly world: World;
  readonly #injector: FaultInjector;
  readonly #operators: Operators;
  readonly #revoker: Revoker;
  readonly #store: FakeStore;
  readonly #rival: Rival | null;
  readonly #home: StandInHome | null;
  readonly clients = new Map<string, Clients>();
  #instance: EngineInstance | null = null;
  engine: EngineApi | null = null;
  /** How often the record store was asked for anything. */
  reads = 0;
  /** The engines' events, in order. */
  readonly told: EngineEvent[] = [];
  /** Strikes that were made. */
  readonly struck = new Set<Strike>();
  readonly #begun: number[] = [];
  #ids = 0;
  #backup: Backup | null = null;
  /** Whether the next engine starts with restored records. */
  #isRestored = false;
  readonly faults: unknown[] = [];

  constructor(scenario: Scenario, broken: Broken = {}) {
    this.#scenario = scenario;
    this.#broken = broken;
    const roll = dice(scenario.seed + 7);
    this.world = new World(this.time, roll);
    this.#injector = new FaultInjector(scenario, roll, this);
    this.#operators = new Operators(scenario, this.time, () => this.engine);
    this.#revoker = new Revoker(this.world, () => this.engine);
    this.#rival = this.#rivalOf(scenario);
    const { home, shapes } = scenario;
    const shape = shapes[home?.target ?? ''];
    this.#home = home === undefined || shape === undefined ? null : new StandInHome(home, shape, this.world);
    const hook: FakeStoreHook = {
      beforeWrite: () => this.#injector.beforeWrite(),
      afterWrite: ({ mutations }) => {
        this.world.ledger.note({ kind: 'durable', mutations });
        return this.#injector.afterWrite();
      },
    };
    this.#store = fakeStore(broken.kinds ?? RECORD_KINDS, hook, { encodesEvery: ENCODES_EVERY, from: scenario.seed });
    for (const [target, { routed, stores }] of Object.entries(scenario.shapes)) {
      if (routed && stores > 0) this.clients.set(target, new Clients(this.world, target));
    }
  }

  /** The results of the rival authority's commands. */
  get rivalResults(): readonly TransactionResult[] {
    return [...(this.#rival?.results.values() ?? [])];
  }

  #rivalOf({ rival, shapes }: Scenario): Rival | null {
    const shape = rival === undefined ? undefined : shapes[rival.target];
    if (rival === undefined || shape === undefined) return null;
    return new Rival(rival, shape, this.world, {
      fresh: (prefix) => `${prefix}-${(this.#ids += 1)}`,
      onFault: (fault) => this.faults.push(fault),
    });
  }

  /** Crash points that were passed so far. */
  get points(): number {
    return this.#injector.points;
  }

  get shapes(): Scenario['shapes'] {
    return this.#scenario.shapes;
  }

  /** Lets virtual time pass. */
  async pass(ms: number): Promise<void> {
    await this.time.run(() => false, this.time.nowMs + ms);
  }

  /** Calls the current engine, and advances virtual time until it has answered. */
  async ask<T>(question: (engine: EngineApi) => Promise<T>): Promise<T> {
    const engine = this.engine;
    if (engine === null) throw new Error('no engine lives now');
    let answer: { value: T } | null = null;
    const asked = async (): Promise<void> => {
      answer = { value: await question(engine) };
    };
    void asked();
    await this.time.run(() => answer !== null, this.time.nowMs + 60_000);
    if (answer === null) throw new Error('the engine did not answer');
    return (answer as { value: T }).value;
  }

  /** Lets time pass until the transaction has a result. */
  async resultOf(transaction: string): Promise<TransactionResult> {
    for (let waitedMs = 0; waitedMs < RUN_LIMIT_MS; waitedMs += 10) {
      const view = await this.ask((engine) => engine.transaction(transaction));
      if (view !== null && view.result !== null) return view.result;
      await this.pass(10);
    }
    throw new Error(`${transaction} did not end`);
  }

  async run(): Promise<Report> {
    schedule(this.#scenario, this, this.#operators);
    for (const order of this.#scenario.revocationOrders ?? [])
      this.time.after(order.atMs, () => this.#revoker.order(order));
    for (const clients of this.clients.values()) clients.begin();
    this.begin();
    this.#rival?.begin();
    // Every fault of the scenario gets its chance to strike before the world is judged.
    await this.time.run(() => false, lastFaultMs(this.#scenario));
    const isOver = (): boolean =>
      this.#operators.answered &&
      this.#revoker.answered &&
      this.#rival?.answered !== false &&
      this.#home?.isIdle !== false;
    const ended = await this.time.run(isOver, RUN_LIMIT_MS);
    for (const clients of this.clients.values()) clients.stop();
    await this.time.run(() => false, this.time.nowMs + 20_000);
    await this.#settle();
    // Read the incidents first: the engine may die during the repeated commands, and then reports none.
    const incidents = this.engine?.incidents() ?? [];
    await this.#over(askAgain(this.world, this.engine));
    const { results } = this.#operators;
    const { points, struckIn, crashes } = this.#injector;
    return {
      violations: check({
        world: this.world,
        clients: this.clients,
        ended,
        results,
        deploys: this.#scenario.deploys,
        shapes: this.#scenario.shapes,
        scenario: this.#scenario,
        incidents,
        faults: this.faults,
      }),
      points,
      begun: this.#begun,
      struckIn,
      results,
      steered: this.#operators.steered,
      world: this.world,
      crashes,
      acked: this.world.ledger.of('acked').length,
      befell: [...done(this.#scenario), ...this.#injector.met],
      transactions: this.#operators.kinds(this.world.ledger.of('told-phase')),
      faults: this.faults,
    };
  }

  /** Advances time until a call has settled. An engine that dies during it never answers. */
  async #over(asked: Promise<void>): Promise<void> {
    let isOver = false;
    void asked.finally(() => {
      isOver = true;
    });
    await this.time.run(() => isOver, this.time.nowMs + SETTLE_STEP_MS);
  }

  /** Waits for the conditions that must hold once faults stop. A restart may wait up to its backoff cap. */
  async #settle(): Promise<void> {
    const { world, shapes } = this;
    for (let waitedMs = 0; ; waitedMs += SETTLE_STEP_MS) {
      await this.#over(this.#operators.refresh(true));
      const judged = { world, shapes, results: this.#operators.results, deploys: this.#scenario.deploys };
      const isSettled = [...admittedByTarget(world).keys()].every((target) => unsettled(judged, target) === null);
      // Restored records may have reopened a transaction that had ended.
      if ((isSettled && judged.results.every((result) => result !== null)) || waitedMs >= SETTLE_LIMIT_MS) break;
      await this.pass(SETTLE_STEP_MS);
    }
    // Clients now retry slowly, so give them time to reach a service that has just come back.
    const isAnswered = (): boolean => [...this.clients.values()].every(({ unanswered }) => unanswered.size === 0);
    let untilMs = this.time.nowMs + SETTLE_STEP_MS;
    while (!isAnswered() && this.time.nowMs < untilMs) {
      await this.time.run(isAnswered, untilMs);
      // If a service was routed during this wait, its clients need that time too.
      const backMs = world.ledger.of('routed').at(-1)?.atMs ?? 0;
      untilMs = Math.max(untilMs, backMs + SETTLE_STEP_MS);
    }
    // With overlap, a restart stops the dead process's children only after its successor serves.
    if (world.databases.size > 0) await this.pass(SETTLE_STEP_MS);
  }

  /** Kills every engine and every process, and begins a new boot. */
  reboot(): void {
    this.#instance?.die('reboot');
    this.#rival?.die('reboot');
    this.world.reboot();
    this.#home?.rebooted();
  }

  backUp(): void {
    this.#backup = this.#store.backup();
    this.world.ledger.note({ kind: 'backed-up' });
  }

  restore(): void {
    if (this.#backup === null) return;
    this.#instance?.die('restored');
    this.#store.restore(this.#backup);
    this.world.ledger.note({ kind: 'restored' });
    this.#isRestored = true;
  }

  observer(up: boolean): void {
    this.world.observerUp = up;
    this.world.ledger.note({ kind: 'observer', up });
    if (up) observerReturned(this.world);
    this.world.listeners.link(up ? 'up' : 'down');
  }

  /** Kills the lease holder, or else any live process of the target, from outside. */
  kill(target: string): void {
    const victim = holderOf(this.world, target);
    if (victim !== undefined) this.world.end(victim, false);
  }

  meets(fault: FaultName): void {
    this.#injector.next = fault;
  }

  /** Starts a new engine on the durable state. Nothing else survives. */
  begin(): void {
    const world = this.world;
    world.listeners = silent();
    const instance = new EngineInstance(world, this.#injector, (at) => this.#died(at));
    const local = fakePorts(world, instance, {
      flaw: this.#scenario.flaw,
      shapes: this.#scenario.shapes,
      clients: this.clients,
      store: this.#counted(this.#store.open()),
      ids: { fresh: (prefix) => `${prefix}-${(this.#ids += 1)}` },
    });
    const ports = this.#home === null ? local : { ...local, home: this.#home.portFor(instance) };
    const options = {
      fleet: 'simulated',
      machine: 'local',
      observerTarget: this.#scenario.observerTarget ?? null,
      targets: () => Object.keys(this.#scenario.shapes),
      queueDepth: () => this.#scenario.queueDepth ?? QUEUE_LIMIT,
      onFault: (fault: unknown) => this.faults.push(fault),
    };
    const around = this.#broken.hosts?.(ports, world, instance) ?? this.#broken.ports?.(ports) ?? ports;
    const { decide, decideContinuity, decideBatch } = this.#broken;
    const engine = answering(this.world, createEngine(around, options, decide, decideContinuity, decideBatch));
    this.#rival?.join(world);
    this.#instance = instance;
    this.engine = engine;
    engine.subscribe((event) => {
      if (event.event === 'queued') this.#begun.push(this.#injector.points);
      if (event.event === 'phase' && event.tookMs === null) this.#injector.phase = event.phase;
      if (!instance.alive) return;
      this.told.push(event);
      if (event.event === 'phase' && event.tookMs === null) this.#enter(event);
      noteTold(this.world, this.#scenario.shapes, event);
      if (event.event === 'outcome') void this.#operators.refresh();
    });
    void (this.#broken.start?.(engine) ?? engine.start()).then(() => this.#started());
  }

  async #started(): Promise<void> {
    // The engine died during its start. The next one handles any restored records.
    if (this.engine === null) return;
    // Like the daemon, report the events that the last engine may have lost when it died.
    for (const event of this.engine.untold()) noteTold(this.world, this.#scenario.shapes, event);
    this.#home?.started(this.engine);
    if (this.#isRestored) await this.#operators.afterRestoration();
    this.#isRestored = false;
    await this.#operators.refresh();
  }

  /** Schedules the strikes for the phase that a transaction enters. They hit as soon as the engine has continued. */
  #enter({ transaction, target, phase }: Extract<EngineEvent, { event: 'phase' }>): void {
    for (const one of this.#scenario.strikes ?? []) {
      if (this.struck.has(one) || one.phase !== phase || this.#operators.kindOf(transaction) !== one.kind) continue;
      // If there are several deployments, only the last is struck.
      if (one.kind === 'deploy' && this.#operators.last !== transaction) continue;
      this.struck.add(one);
      this.time.after(0, () => strike(this, one, target, transaction));
    }
  }

  #counted(store: RecordStore): RecordStore {
    const count = <T>(answer: T): T => {
      this.reads += 1;
      return answer;
    };
    return { ...store, get: (key) => count(store.get(key)), list: (...asked) => count(store.list(...asked)) };
  }

  /** Kills the current engine. */
  crash(at: string): void {
    this.#instance?.die(at);
  }

  #died(at: string): void {
    this.#injector.crashes += 1;
    // A program that was being spawned dies with the daemon, because its launcher never let it run.
    if (at === 'after start') this.#tearSpawn();
    this.world.ledger.note({ kind: 'crash', at });
    this.world.listeners = silent();
    this.#rival?.join(this.world);
    this.#store.crash();
    this.engine = null;
    this.time.after(DOWN_MS, () => this.begin());
  }

  #tearSpawn(): void {
    const last = [...this.world.processes.values()].at(-1);
    if (last !== undefined && this.#scenario.seed % 2 === 1) this.world.end(last, false);
  }
}
