import { foundRegion, joinRegion, KEYS } from '@idunn/region';
import { applicantOf, type SimulatedDaemon, startDaemon, type Tampering } from './daemon.ts';
import { fakeBucket } from './ports/bucket.ts';
import type { MachineFault, RegionScenario } from './scenario.ts';
import { DaemonInstance } from './world/daemon-instance.ts';
import { SimulatedGroup } from './world/group.ts';
import type { SimulatedMachine } from './world/machine.ts';
import type { RegionWorld } from './world/world.ts';

/** Starts the machines and their daemons, injects faults into them, and brings them back. */
export class RegionMachines {
  /** The machines that an operator is declaring off. They must stay off until that command ends. */
  readonly keptOff = new Set<SimulatedMachine>();
  readonly group: SimulatedGroup | undefined;
  readonly #world: RegionWorld;
  readonly #scenario: RegionScenario;
  readonly #tampering: Tampering;
  readonly #daemons = new Map<SimulatedMachine, SimulatedDaemon>();
  /** For each active fault, the function that ends it. */
  readonly #standing = new Set<() => void>();

  constructor(world: RegionWorld, scenario: RegionScenario, tampering: Tampering) {
    this.#world = world;
    this.#scenario = scenario;
    this.#tampering = tampering;
    this.group = scenario.group && new SimulatedGroup(world, scenario.group, (machine) => void this.#join(machine));
  }

  /** `region init` on the first machine, `region join` on the others. */
  async found(): Promise<void> {
    const { floor: format } = this.#scenario;
    if (format !== undefined) {
      const bytes = new TextEncoder().encode(
        JSON.stringify({ schema: 'idunn.region/v1', write: 'old', name: 'region', format }),
      );
      this.#world.store.objects.set(KEYS.region, { bytes, version: 'old' });
    }
    for (const machine of this.#world.machines.slice(0, this.#scenario.group?.launched)) await this.#join(machine);
  }

  async #join(machine: SimulatedMachine): Promise<void> {
    machine.boot();
    const instance = new DaemonInstance(machine);
    const ports = {
      bucket: fakeBucket(instance),
      clock: machine.clock(),
      timers: instance.timers,
      ids: this.#world.ids,
    };
    const self = applicantOf(machine);
    const joined = await (machine === this.#world.machines[0]
      ? foundRegion(ports, 'region', self)
      : joinRegion(ports, self));
    if (!joined.ok) throw new Error(joined.refusal.reason);
    instance.end();
    await this.#start(machine);
  }

  /** The daemon of a machine, if it takes commands now. */
  daemonOf(machine: SimulatedMachine | undefined): SimulatedDaemon | null {
    const daemon = machine === undefined || machine.isPaused ? undefined : this.#daemons.get(machine);
    return daemon?.instance.isAlive === true ? daemon : null;
  }

  strike(machine: SimulatedMachine, fault: MachineFault, forMs: number): void {
    if (!machine.isOn) return;
    const world = this.#world;
    world.ledger.say(() => `== ${fault} on ${machine.name} for ${forMs} ms`);
    switch (fault) {
      case 'kill-daemon':
        machine.daemon?.end();
        return this.lasting(Math.min(forMs, 40_000), () => void this.#start(machine));
      case 'kill-programs':
        for (const service of machine.programs.keys()) {
          machine.stopProgram(service);
          this.#daemons.get(machine)?.authority.continuity(service);
        }
        return;
      case 'power-cut':
      case 'reboot': {
        const details = (this.daemonOf(machine)?.region.troubles() ?? []).map((one) => `${one.code}: ${one.detail}`);
        if (details.length > 0) world.ledger.note({ kind: 'incidents', run: machine.run, details });
        machine.powerOff(fault === 'power-cut');
        world.time.after(fault === 'reboot' ? Math.min(forMs, 10_000) : forMs, () => this.turnOn(machine));
        return;
      }
      case 'pause':
        return machine.pause(Math.min(forMs, Math.max(1_000, this.#scenario.faultsEndMs - world.time.nowMs)));
      case 'outage':
        world.outages += 1;
        return this.lasting(forMs, () => (world.outages -= 1));
      case 'isolated':
        this.strike(machine, 'no-bucket', forMs);
        return this.strike(machine, 'no-peers', forMs);
      case 'no-bucket':
      case 'no-restrictions':
      case 'no-peers':
      case 'never-ready':
      case 'no-flush':
      case 'late-uploads':
        machine.faults[fault] += 1;
        return this.lasting(forMs, () => (machine.faults[fault] -= 1));
    }
  }

  /** Calls `end` after `forMs`, or when the faults stop. */
  lasting(forMs: number, end: () => void): void {
    const once = (): void => {
      if (this.#standing.delete(once)) end();
    };
    this.#standing.add(once);
    this.#world.time.after(forMs, once);
  }

  endFaults(): void {
    for (const end of this.#standing) end();
  }

  turnOn(machine: SimulatedMachine): void {
    if (machine.isOn || this.group?.exists(machine) === false) return;
    if (this.keptOff.has(machine)) return void this.#world.time.after(1_000, () => this.turnOn(machine));
    machine.boot();
    this.#world.ledger.say(() => `== ${machine.name} boots`);
    machine.after(this.#world.dice.between(10, 2_000), () => void this.#start(machine));
  }

  async #start(machine: SimulatedMachine): Promise<void> {
    if (!machine.isOn || machine.daemon !== null) return;
    if (machine.isPaused) return void machine.after(0, () => void this.#start(machine));
    this.#world.ledger.say(() => `== the daemon of ${machine.name} starts`);
    const turnOff = (name: string): void => {
      const other = this.#world.machines.find((one) => one.name === name);
      if (other !== undefined) this.strike(other, 'power-cut', this.#world.dice.pick([100, 5_000, 60_000, 3_600_000]));
    };
    const surroundings = { scenario: this.#scenario, tampering: this.#tampering, group: this.group, turnOff };
    this.#daemons.set(machine, await startDaemon(machine, surroundings));
  }
}
