import { ok, seen, unknown } from '@idunn/kernel';
import type { GroupVerdict, MachineEnd, MachineGroup } from '@idunn/region';
import type { DaemonInstance } from './daemon-instance.ts';
import type { SimulatedMachine } from './machine.ts';
import { no } from './refusal.ts';
import type { RegionWorld } from './world.ts';

const LAUNCH_MS = 40_000;
const STANDBY_MS = 90_000;
/** How long a lifecycle hook holds a termination back. */
const HOOK_MS = 120_000;

export interface GroupScenario {
  /** The machines that run at first. The group launches the others when it needs them. */
  readonly launched: number;
  readonly least: number;
  /**
   * What the provider does to machines on its own. It launches a replacement if it can. `retire` first waits for the
   * lifecycle hook.
   */
  readonly events?: readonly { atMs: number; what: 'terminate' | 'retire' | 'detach' | 'standby'; machine: string }[];
}

/** An Auto Scaling group. An instance's id is its machine's name. */
export class SimulatedGroup {
  readonly states = new Map<string, GroupVerdict['kind'] | 'terminated'>();
  readonly #world: RegionWorld;
  readonly #least: number;
  readonly #join: (machine: SimulatedMachine) => void;

  constructor(world: RegionWorld, scenario: GroupScenario, join: (machine: SimulatedMachine) => void) {
    this.#world = world;
    this.#least = scenario.least;
    this.#join = join;
    for (const { name } of world.machines.slice(0, scenario.launched)) this.states.set(name, 'confirmed');
    for (const { atMs, what, machine } of scenario.events ?? []) {
      world.time.after(atMs, () => {
        if (what === 'detach') this.states.set(machine, 'foreign');
        else if (what === 'standby') {
          this.states.set(machine, what);
          world.time.after(STANDBY_MS, () => this.states.set(machine, 'confirmed'));
        } else this.#terminate(machine, what === 'retire' ? HOOK_MS : 0);
        this.#launch();
      });
    }
  }

  exists({ name }: SimulatedMachine): boolean {
    return (this.states.get(name) ?? 'terminated') !== 'terminated';
  }

  driverOf(daemon: DaemonInstance): MachineGroup & MachineEnd {
    const idOf = (identity: string): string => identity.split(':').at(-1) ?? '';
    const verdictOf = (name: string): GroupVerdict => {
      const state = this.states.get(name) ?? 'foreign';
      return { kind: state === 'terminated' ? 'foreign' : state, because: `is ${state}` };
    };
    return {
      how: 'aws-ec2',
      prove: ({ name }) =>
        daemon.call(`prove ${name}`, () =>
          this.states.get(name) === 'terminated' ? seen('off') : unknown('it exists'),
        ),
      survey: (members) =>
        daemon.attempt('survey', () =>
          ok({ least: this.#least, verdicts: members.map(({ identity }) => verdictOf(idOf(identity))) }),
        ),
      grow: (members) =>
        daemon.attempt('grow', () => {
          const desired = [...this.states.values()].filter((state) => state === 'confirmed').length;
          if (desired > members) return no('An instance has not joined.');
          this.#launch();
          return ok('asked');
        }),
      shrink: ({ identity }) =>
        daemon.attempt('shrink', () => {
          this.#terminate(idOf(identity), 0);
          return ok('asked');
        }),
    };
  }

  #launch(): void {
    const machine = this.#world.machines.find(({ name }) => !this.states.has(name));
    if (machine === undefined) return;
    this.states.set(machine.name, 'confirmed');
    this.#world.time.after(LAUNCH_MS, () => this.#join(machine));
  }

  #terminate(name: string, afterMs: number): void {
    if (this.states.get(name) !== 'confirmed') return;
    this.states.set(name, 'leaving');
    this.#world.time.after(afterMs, () => {
      this.#world.machines.find((one) => one.name === name)?.powerOff(true);
      this.states.set(name, 'terminated');
    });
  }
}
