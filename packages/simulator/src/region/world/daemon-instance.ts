import { type Evidence, type Outcome, type Timers, unknown } from '@idunn/kernel';
import type { SimulatedMachine } from './machine.ts';
import { no } from './refusal.ts';

/** One daemon, from its start to its death. After its death, nothing that it waits for ever resolves. */
export class DaemonInstance {
  readonly machine: SimulatedMachine;
  readonly timers: Timers = { after: (delayMs, fire) => this.after(delayMs, fire) };
  isAlive = true;

  constructor(machine: SimulatedMachine) {
    this.machine = machine;
    machine.daemon = this;
  }

  end(): void {
    this.isAlive = false;
    this.machine.daemon = null;
    this.machine.disk.store.crash();
    if (!this.machine.world.backgroundFaults.copiersOutlive) this.machine.copiers.clear();
  }

  after(delayMs: number, fire: () => void): () => void {
    return this.machine.after(delayMs, () => {
      if (this.isAlive) fire();
    });
  }

  sleep(delayMs: number): Promise<void> {
    return new Promise((resolve) => void this.after(delayMs, resolve));
  }

  /** A crash point. It returns only if the daemon is still alive, and not during a pause. */
  async point(name: string): Promise<void> {
    if (this.isAlive) this.machine.world.atPoint(this.machine, name);
    if (!this.isAlive || this.machine.isPaused) await this.sleep(0);
  }

  /** A call that changes something, with a crash point before and after it. */
  async call<T>(name: string, work: () => T | Promise<T>): Promise<T> {
    const { ledger, dice } = this.machine.world;
    await this.point(`before ${name}`);
    await this.sleep(dice.between(1, 10));
    const answer = await work();
    ledger.say(() => `${this.machine.name}   ${name}: ${JSON.stringify(answer)?.slice(0, 160)}`);
    await this.point(`after ${name}`);
    return answer;
  }

  /** A call that may be refused at random, before or after its effect. */
  attempt<T>(name: string, work: () => Outcome<T> | Promise<Outcome<T>>): Promise<Outcome<T>> {
    const { dice, backgroundFaults } = this.machine.world;
    return this.call(name, async () => {
      if (!dice.hits(backgroundFaults.refused)) return work();
      if (dice.hits(0.5)) await work();
      return no('The machine had a bad moment.');
    });
  }

  /** A read that may fail at random. */
  read<T>(read: () => Evidence<T>): Promise<Evidence<T>> {
    const { dice, backgroundFaults } = this.machine.world;
    return this.look(() => (dice.hits(backgroundFaults.refused) ? unknown('the machine had a bad moment') : read()));
  }

  /** A read-only call. Its reply takes a while, and may be stale when it arrives. */
  async look<T>(read: () => T): Promise<T> {
    if (!this.isAlive) await this.sleep(0);
    const answer = read();
    await this.sleep(this.machine.world.dice.between(1, 5));
    return answer;
  }
}
