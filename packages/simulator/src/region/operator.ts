import { digestJson } from '@idunn/kernel';
import type { SimulatedDaemon } from './daemon.ts';
import type { RegionMachines } from './machines.ts';
import { SECRET } from './ports/secrets.ts';
import type { OperatorCommand, RegionScenario } from './scenario.ts';
import type { SimulatedMachine } from './world/machine.ts';
import type { RegionWorld } from './world/world.ts';

/** How long a machine is off before an operator declares it off. */
const NOTICED_AFTER_MS = 16_000;
/** How long a person waits for a command whose daemon may have died. */
const PATIENCE_MS = 30_000;

/** An operator who gives commands, and declares machines off when they are. */
export class Operator {
  readonly #world: RegionWorld;
  readonly #machines: RegionMachines;
  readonly #offSinceMs = new Map<SimulatedMachine, number>();
  readonly #declared = new Set<string>();
  readonly #beside: NonNullable<RegionScenario['beside']>;
  #releases = 0;

  constructor(world: RegionWorld, machines: RegionMachines, beside: RegionScenario['beside'] = {}) {
    this.#beside = beside;
    this.#world = world;
    this.#machines = machines;
  }

  homeOf(service: string): SimulatedMachine | undefined {
    return this.#world.machines.find(({ name }) => name === this.#world.store.claims.get(service)?.home?.member);
  }

  give(command: OperatorCommand, service: string, machine: SimulatedMachine, forMs = 0): void {
    const { ledger, dice, machines } = this.#world;
    const machineDaemon = (): SimulatedDaemon | null => this.#machines.daemonOf(machine);
    const randomMachine = dice.pick(machines);
    ledger.say(() => `== ${command} ${service} on ${machine.name}`);
    switch (command) {
      case 'deploy':
        this.#releases += 1;
        return machineDaemon()?.authority.deploy(service, digestJson({ release: this.#releases }));
      case 'migrate':
      case 'migrate-badly': {
        this.#releases += 1;
        const migration = command === 'migrate' ? 'succeeds' : 'fails';
        return machineDaemon()?.authority.deploy(service, digestJson({ release: this.#releases }), migration);
      }
      case 'down':
        machineDaemon()?.authority.stop(service, 'down');
        return this.#machines.lasting(forMs, () => this.give('deploy', service, this.homeOf(service) ?? machine));
      case 'remove':
        machineDaemon()?.authority.stop(service, 'removed');
        return this.#machines.lasting(forMs, () => this.give('deploy', service, randomMachine));
      case 'revoke': {
        const claim = this.#world.store.claims.get(service);
        return claim && machineDaemon()?.authority.revoke(claim.release);
      }
      case 'hold':
        machineDaemon()?.authority.hold(service, true);
        return this.#machines.lasting(forMs, () => machineDaemon()?.authority.hold(service, false));
      case 'split':
        this.#releases += 1;
        return machineDaemon()?.authority.split(service, digestJson({ release: this.#releases }));
      case 'promote':
        return machineDaemon()?.authority.promote(service);
      case 'freeze':
        return machineDaemon()?.authority.freeze(service);
      case 'drain':
        void this.#anywhere()?.region.drain(machine.name);
        return this.#machines.lasting(forMs, () => void this.#anywhere()?.region.endDrain(machine.name));
      case 'move':
        return void this.#anywhere()?.region.move(service, randomMachine === machine ? null : randomMachine.name);
      case 'declare-off':
        return void this.#declareOff(machine);
      case 'raise-floor':
        return void machineDaemon()?.region.raiseFloor();
      case 'command':
        return void this.#command(service, machine);
      case 'maintenance-on':
        return void machine.disk.maintenance.set(service, `since ${this.#world.time.nowMs}`);
      case 'maintenance-off':
        return void machine.disk.maintenance.delete(service);
      case 'set-secret':
        return void machine.disk.secrets.get(service)?.stored.add(SECRET);
      case 'remove-secret':
        return void machine.disk.secrets.get(service)?.stored.delete(SECRET);
      case 'add-store':
      case 'add-database':
        this.#world.addedStores.set(
          digestJson({ release: this.#releases + 1 }),
          command === 'add-store' ? 'files' : 'postgres',
        );
        return this.give('deploy', service, machine);
      case 'ask-for-site':
        return machineDaemon()?.region.askForSite(service);
      case 'sleep':
      case 'wake':
        return machineDaemon()?.authority.order(service, command === 'sleep' ? 'asleep' : 'waking');
      case 'rebalance':
        return void this.#anywhere()?.region.rebalance({ dryRun: false });
    }
  }

  /** Declares every machine off that has been off for a while. */
  lookAround(): void {
    const { nowMs } = this.#world.time;
    for (const machine of this.#world.machines) {
      if (machine.isOn) this.#offSinceMs.delete(machine);
      else if (!this.#offSinceMs.has(machine)) this.#offSinceMs.set(machine, nowMs);
      const isNoticed = nowMs - (this.#offSinceMs.get(machine) ?? nowMs) >= NOTICED_AFTER_MS;
      if (!isNoticed || this.#declared.has(machine.run.run) || this.#machines.keptOff.has(machine)) continue;
      void this.#declareOff(machine);
    }
  }

  /**
   * Reverts the operators' requests, so that every service is wanted again. It turns a machine on only if nothing else
   * helps: the machine has the only data, or a service that does not fail over, or no other machine is on.
   */
  tidy(services: readonly string[]): void {
    const { machines, store } = this.#world;
    const [first] = machines;
    if (first !== undefined && !machines.some(({ isOn }) => isOn)) this.#machines.turnOn(first);
    for (const machine of machines) {
      const daemon = this.#machines.daemonOf(machine);
      const isDrained = store.memberOf(machine.name)?.wanted === 'draining';
      if (isDrained && this.#machines.group === undefined) void daemon?.region.endDrain(machine.name);
      for (const [service, { isHeld }] of machine.disk.targets) if (isHeld) daemon?.authority.hold(service, false);
      for (const service of services) daemon?.authority.order(service, 'waking');
    }
    for (const service of services) {
      const claim = store.claims.get(service);
      const isUnclaimed = claim === undefined || claim.wanted === 'removed';
      const home = isUnclaimed ? (this.#homeOfSet(service) ?? machines.find(({ isOn }) => isOn)) : this.homeOf(service);
      if (home === undefined) continue;
      if (isUnclaimed || claim.wanted === 'down') this.give('deploy', service, home);
      // The region uses no power switch for a service that is down, so the operator must declare its home off.
      if (claim?.wanted === 'down' && !home.isOn && !this.#machines.keptOff.has(home)) void this.#declareOff(home);
      const hasCopy =
        this.#world.server !== null ||
        (claim?.source?.copy ?? null) !== null ||
        store.uploads(service, claim?.stamp ?? 0).length > 0;
      if (claim?.wanted === 'held' || claim?.pinned === null || !hasCopy) this.#machines.turnOn(home);
    }
  }

  /** Where a service must be deployed, because a service that it is tied to runs there. */
  #homeOfSet(service: string): SimulatedMachine | undefined {
    const names = (one: string): readonly string[] => [one, ...(this.#beside[one] ?? [])];
    const tied = [...this.#world.store.claims.keys()].filter((one) =>
      names(one).some((name) => names(service).includes(name)),
    );
    const [home, ...others] = tied.flatMap((one) => this.homeOf(one) ?? []);
    // The deployment is refused until they are on one machine.
    if (others.some((other) => other !== home))
      for (const one of tied) void this.#anywhere()?.region.move(one, home?.name ?? null);
    return home;
  }

  async #command(service: string, machine: SimulatedMachine): Promise<void> {
    const noted = await this.#machines.daemonOf(machine)?.region.noteOperation(service, 'once');
    if (noted === undefined) return;
    const answer = noted.ok ? 'ran' : noted.refusal.code;
    this.#world.ledger.note({ kind: 'command', run: machine.run, service, answer });
  }

  #anywhere(excluded?: SimulatedMachine): SimulatedDaemon | null {
    const daemons = this.#world.machines
      .filter((machine) => machine !== excluded)
      .flatMap((machine) => this.#machines.daemonOf(machine) ?? []);
    return daemons.length === 0 ? null : this.#world.dice.pick(daemons);
  }

  async #declareOff(machine: SimulatedMachine): Promise<void> {
    const region = this.#anywhere(machine)?.region;
    if (region === undefined) return;
    const { run } = machine.run;
    this.#machines.keptOff.add(machine);
    const facts = await Promise.race([region.endFacts(machine.name), this.#world.time.sleep(PATIENCE_MS)]);
    if (facts?.ok === true) {
      const declaration = await Promise.race([
        region.declareEnded(facts.value, 'person'),
        this.#world.time.sleep(PATIENCE_MS),
      ]);
      if (declaration?.ok === true) this.#declared.add(run);
    }
    this.#machines.keptOff.delete(machine);
  }
}
