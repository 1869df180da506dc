import { type Counts, check, countsOf } from './checkers/check.ts';
import { amiss } from './checkers/outcome.ts';
import { apart } from './checkers/sets.ts';
import type { RegionViolation } from './checkers/violation.ts';
import type { Tampering } from './daemon.ts';
import { RegionMachines } from './machines.ts';
import { Operator } from './operator.ts';
import { LATEST_MS } from './ports/bucket.ts';
import {
  FAULTS,
  FIRST_FAULT_MS,
  type OperatorCommand,
  type RegionScenario,
  type RegionStrike,
  type RegionTimedEvent,
} from './scenario.ts';
import { SimulatedServer } from './world/server.ts';
import { RegionWorld } from './world/world.ts';

/** Once the faults have stopped, every service must be served within this. */
const CALM_LIMIT_MS = 420_000;
const TIDY_EVERY_MS = 5_000;

export interface RegionRunReport extends Counts {
  readonly violations: readonly RegionViolation[];
  /** The crash points that the daemons passed while faults could strike, in order. */
  readonly points: readonly string[];
  readonly world: RegionWorld;
}

export interface RegionRunOptions {
  readonly tampering?: Tampering;
  readonly trace?: (line: string) => void;
}

/** Runs a scenario with its faults, then without faults until the region recovers. Reports each broken invariant. */
export async function runRegion(scenario: RegionScenario, options: RegionRunOptions = {}): Promise<RegionRunReport> {
  const run = new RegionRun(scenario, options);
  const onFault = (fault: unknown): void => {
    run.world.ledger.note({ kind: 'fault', detail: fault instanceof Error ? `${fault.stack}` : String(fault) });
  };
  process.on('unhandledRejection', onFault);
  try {
    const left = await run.toTheEnd();
    const violations = [...check(run.world, scenario), ...left];
    return { ...countsOf(run.world.ledger.facts), violations, points: run.points, world: run.world };
  } finally {
    process.off('unhandledRejection', onFault);
  }
}

const isCommand = (what: RegionTimedEvent['what']): what is OperatorCommand => !FAULTS.some((fault) => fault === what);

class RegionRun {
  readonly world: RegionWorld;
  readonly points: string[] = [];
  readonly #scenario: RegionScenario;
  readonly #services: readonly string[];
  readonly #machines: RegionMachines;
  readonly #operator: Operator;

  constructor(scenario: RegionScenario, { tampering = (ports) => ports, trace }: RegionRunOptions) {
    this.#scenario = scenario;
    this.#services = Object.keys(scenario.services);
    this.world = new RegionWorld(scenario.seed, scenario.members, this.#faultless(), trace);
    const { server } = scenario;
    if (server !== undefined) this.world.server = new SimulatedServer(this.world.ledger, server !== 'foreign');
    this.world.storeIn = new Map(Object.entries(scenario.storeIn ?? {}));
    this.#machines = new RegionMachines(this.world, scenario, tampering);
    this.#operator = new Operator(this.world, this.#machines, scenario.beside);
  }

  /** Returns what was still wrong when the time ran out. */
  async toTheEnd(): Promise<readonly RegionViolation[]> {
    const { world } = this;
    void this.#machines.found();
    await world.time.run(() => false, FIRST_FAULT_MS);
    this.#begin();
    await world.time.run(() => false, this.#scenario.faultsEndMs);
    world.ledger.say(() => '== the faults stop');
    world.backgroundFaults = this.#faultless();
    world.atPoint = () => {};
    this.#machines.endFaults();
    const left = await this.#untilWell(() => []);
    return left.length > 0 ? left : this.#lastMove();
  }

  #faultless(): RegionScenario['backgroundFaults'] {
    return { ...this.#scenario.backgroundFaults, lost: 0, late: 0, slow: 0, refused: 0 };
  }

  #begin(): void {
    const { world } = this;
    const { services, timeline, strikes, backgroundFaults, hasDriver } = this.#scenario;
    world.backgroundFaults = backgroundFaults;
    world.atPoint = (machine, name) => {
      const number = this.points.push(name);
      const isHere = ({ point }: RegionStrike): boolean =>
        point === number || (point === name && this.points.indexOf(name) === number - 1);
      for (const { what, forMs } of strikes.filter(isHere)) {
        world.ledger.say(() => `== ${name}:`);
        const service = this.#services.find((one) => name.endsWith(one)) ?? world.dice.pick(this.#services);
        this.#happen({ atMs: 0, what, service, on: world.machines.indexOf(machine) + 1, forMs });
      }
    };
    for (const [service, numbers] of Object.entries(services)) {
      for (const on of numbers) this.#happen({ atMs: 0, what: 'deploy', service, on, forMs: 0 });
    }
    for (const timedEvent of timeline)
      world.time.after(timedEvent.atMs - world.time.nowMs, () => this.#happen(timedEvent));
    this.#every(1_000, () => world.machines.forEach(({ router }) => router.exchange()));
    this.#every(170, () => world.dice.pick(world.machines).router.request(world.dice.pick(this.#services)));
    if (!hasDriver) this.#every(2_000, () => this.#operator.lookAround());
  }

  #every(everyMs: number, action: () => void): void {
    this.world.time.after(everyMs, () => {
      action();
      this.#every(everyMs, action);
    });
  }

  #happen({ what, service, on, forMs }: RegionTimedEvent): void {
    const machine = on === 'home' ? this.#operator.homeOf(service) : this.world.machines[on - 1];
    if (machine === undefined) return;
    if (isCommand(what)) this.#operator.give(what, service, machine, forMs);
    else this.#machines.strike(machine, what, forMs);
  }

  /** Runs until nothing is wrong and no late write can still land. */
  async #untilWell(more: () => readonly RegionViolation[]): Promise<readonly RegionViolation[]> {
    const { time } = this.world;
    const limitMs = time.nowMs + CALM_LIMIT_MS;
    const quietMs = this.#scenario.faultsEndMs + (this.#scenario.backgroundFaults.late > 0 ? LATEST_MS : 0);
    for (;;) {
      this.#operator.tidy(this.#services);
      const untilMs = time.nowMs + TIDY_EVERY_MS;
      await time.run(() => false, untilMs);
      if (time.nowMs < untilMs) return [{ of: 'fault', atMs: time.nowMs, detail: 'the engines do not come to rest' }];
      const amissNow = this.#services.flatMap((service) => [...amiss(this.world, service)]);
      const left = [...amissNow, ...apart(this.world, this.#scenario), ...more()];
      if (left.length === 0 ? time.nowMs > quietMs : time.nowMs >= limitMs) return left;
    }
  }

  /** Turns every machine on again and moves one service, to check that no fault has left anything stuck. */
  #lastMove(): Promise<readonly RegionViolation[]> {
    const { world } = this;
    const service = world.dice.pick(this.#services);
    const stampOf = (): number | undefined => world.store.claims.get(service)?.stamp;
    const stamp = stampOf();
    return this.#untilWell(() => {
      for (const machine of world.machines) this.#machines.turnOn(machine);
      if (stampOf() !== stamp) return [];
      this.#happen({ atMs: 0, what: 'move', service, on: 'home', forMs: 0 });
      return [{ of: 'somewhere', atMs: world.time.nowMs, detail: `${service} can be moved no more` }];
    });
  }
}
