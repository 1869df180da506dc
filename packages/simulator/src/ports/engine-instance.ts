import type { World } from '../world/world.ts';
import type { Lie, Lies } from './false-replies.ts';

/**
 * What may happen to an effect. `lost`: it is done, but the reply is lost. `late`: the reply arrives after later ones.
 * `doubled`: it runs twice. `overtaken`: later requests run before it, and its reply is lost. The other values are
 * false replies.
 */
export type Injection = 'go' | 'die-before' | 'die-after' | 'lost' | 'late' | 'doubled' | 'overtaken' | Lie;

/** The faults that an effect may meet in addition to the common ones. */
export interface PossibleFaults {
  readonly lies: readonly Lie[];
  /** The effect is a request to another process, so it may arrive after its caller has moved on or died. */
  readonly far: boolean;
}

/** Decides the fault for each effect and each reading of an engine instance. */
interface FaultSource {
  injection(name: string, possibleFaults: PossibleFaults): Injection;
  garbles(): boolean;
}

interface EffectOptions<T> {
  readonly lies?: Lies<T>;
  readonly far?: boolean;
}

const LATE_MS = 300;

/** One engine, from its start to its death. After its death, its calls are never answered and its timers never fire. */
export class EngineInstance {
  readonly #world: World;
  readonly #faultSource: FaultSource;
  readonly #onDeath: (at: string) => void;
  alive = true;

  constructor(world: World, faultSource: FaultSource, onDeath: (at: string) => void) {
    this.#world = world;
    this.#faultSource = faultSource;
    this.#onDeath = onDeath;
  }

  die(at: string): void {
    if (!this.alive) return;
    this.alive = false;
    this.#onDeath(at);
  }

  /** An effect: crash points before and after it, a latency, and perhaps a lost or false answer. */
  async effect<T>(name: string, work: () => T, { lies = {}, far = false }: EffectOptions<T> = {}): Promise<T> {
    if (!this.alive) return silence();
    const injection = this.#faultSource.injection(name, { lies: Object.keys(lies) as Lie[], far });
    if (injection === 'die-before') {
      this.die(`before ${name}`);
      return silence();
    }
    await this.#world.time.sleep(this.#world.dice.between(0, 2));
    if (!this.alive) return silence();
    this.#world.pace.stir();
    if (injection === 'overtaken') {
      const { bootId } = this.#world.time;
      // The request is in flight to a process on this machine, so a reboot drops it.
      this.#world.time.after(LATE_MS, () => void (bootId === this.#world.time.bootId && work()));
      throw new LostAnswer(name);
    }
    if (injection === 'claimed' && lies.claimed !== undefined) return lies.claimed();
    const first = work();
    if (injection === 'denied' && lies.denied !== undefined) return lies.denied();
    if (injection === 'garbled' && lies.garbled !== undefined) return lies.garbled();
    const answer = injection === 'doubled' ? work() : first;
    if (injection === 'late') {
      await this.#world.time.sleep(LATE_MS);
      if (!this.alive) return silence();
    }
    if (injection === 'die-after') {
      this.die(`after ${name}`);
      return silence();
    }
    if (injection === 'lost') throw new LostAnswer(name);
    return answer;
  }

  /** Performs a read. It has a latency, but no crash points, because it changes nothing. */
  async read<T>(work: () => T): Promise<T> {
    if (!this.alive) return silence();
    await this.#world.time.sleep(this.#world.dice.hits(0.5) ? 0 : 1);
    return this.alive ? work() : silence();
  }

  /** Waits within an effect that goes on for a while. */
  async wait(ms: number): Promise<void> {
    await this.#world.time.sleep(ms);
    if (!this.alive) return silence();
  }

  /** A reading that may return data about something other than what was requested. */
  look<T>(work: () => T, garbled: (seen: T) => T): Promise<T> {
    return this.read(() => (this.#faultSource.garbles() ? garbled(work()) : work()));
  }

  /** Runs a callback into the engine, unless the engine has died. */
  deliver(work: () => void): void {
    if (!this.alive) return;
    this.#world.time.stir();
    work();
  }
}

/** An effect that happened, but whose reply was lost. */
export class LostAnswer extends Error {
  readonly effect: string;
  constructor(effect: string) {
    super(`the answer of ${effect} was lost`);
    this.effect = effect;
  }
}

/** A promise that never settles. It models a call that a crash cut off. */
export const silence = (): Promise<never> => new Promise(() => undefined);
