import { disrupt, type FaultTarget } from './disruption.ts';
import type { WriteInjection } from './fake-store.ts';
import type { Injection, PossibleFaults } from './ports/engine-instance.ts';
import type { Scenario } from './scenario.ts';
import type { Dice } from './seed.ts';
import type { FaultName } from './strikes.ts';

const INJECTIONS: Partial<Record<FaultName, Injection>> = {
  'answer-lost': 'lost',
  'answer-late': 'late',
  'effect-doubled': 'doubled',
  'effect-overtaken': 'overtaken',
  'effect-claimed': 'claimed',
  'effect-denied': 'denied',
  'reading-garbled': 'garbled',
};

/**
 * Decides the fault for each effect and durable write: by crash point, by strike, or by the scenario's probabilities.
 */
export class FaultInjector {
  readonly #scenario: Scenario;
  readonly #dice: Dice;
  readonly #faultTarget: FaultTarget;
  /** Crash points that were passed: one before and one after each effect and durable write. */
  points = 0;
  crashes = 0;
  /** The faults that effects and durable writes have met, in order. */
  readonly met: string[] = [];
  /** The fault for the next effect or durable write. */
  next: FaultName | null = null;
  /** The last reported phase. */
  phase: string | null = null;
  struckIn: string | null = null;

  constructor(scenario: Scenario, dice: Dice, faultTarget: FaultTarget) {
    this.#scenario = scenario;
    this.#dice = dice;
    this.#faultTarget = faultTarget;
  }

  beforeWrite(): WriteInjection {
    return this.#meeting('write-', this.#dies('before a durable write') ? 'die' : this.#uncertain());
  }

  afterWrite(): Exclude<WriteInjection, 'full'> {
    const injection = this.#dies('after a durable write') ? 'die' : this.#uncertain();
    return this.#meeting('write-', injection === 'full' ? 'go' : injection);
  }

  injection(name: string, possibleFaults: PossibleFaults): Injection {
    return this.#meeting('effect-', this.#chooseInjection(name, possibleFaults));
  }

  /** Returns the injection, and records it in `met` if it is a fault. */
  #meeting<F extends string>(prefix: string, injection: F): F {
    if (injection !== 'go') this.met.push(`${prefix}${injection}`);
    return injection;
  }

  #chooseInjection(name: string, possibleFaults: PossibleFaults): Injection {
    if (this.#dies(`before ${name}`)) return 'die-before';
    const { lostChance, lateChance = 0, doubledChance = 0 } = this.#scenario;
    const queuedInjection = this.next === null ? undefined : INJECTIONS[this.next];
    if (queuedInjection !== undefined && fits(queuedInjection, possibleFaults)) {
      this.next = null;
      return queuedInjection;
    }

    if (lostChance > 0 && this.#dice.hits(lostChance)) return 'lost';
    if (lateChance > 0 && this.#dice.hits(lateChance)) return 'late';
    if (doubledChance > 0 && this.#dice.hits(doubledChance)) return 'doubled';
    const rareInjection = this.#odd(possibleFaults);
    if (rareInjection !== null) return rareInjection;
    this.points += 1;
    return this.#disrupts() || this.points === this.#scenario.crashAt ? 'die-after' : 'go';
  }

  /** Whether a reading that can be garbled returns data about something else. */
  garbles(): boolean {
    if (this.next === 'reading-garbled') {
      this.next = null;
      return true;
    }
    const { wrongChance = 0 } = this.#scenario;
    return wrongChance > 0 && this.#dice.hits(wrongChance);
  }

  #odd({ lies, far }: PossibleFaults): Injection | null {
    const { wrongChance = 0, overtakenChance = 0 } = this.#scenario;
    if (far && overtakenChance > 0 && this.#dice.hits(overtakenChance)) return 'overtaken';
    if (lies.length > 0 && wrongChance > 0 && this.#dice.hits(wrongChance)) return this.#dice.pick(lies);
    return null;
  }

  /** Passes one crash point. Returns whether the engine dies there. */
  #dies(at: string): boolean {
    this.points += 1;
    if (this.#disrupts()) return true;
    const scheduled = this.points === this.#scenario.crashAt;
    const rolled = this.crashes < 4 && this.#scenario.crashChance > 0 && this.#dice.hits(this.#scenario.crashChance);
    if (!scheduled && !rolled) return false;
    this.#faultTarget.crash(at);
    return true;
  }

  #uncertain(): WriteInjection {
    if (this.next === 'write-unknown' || this.next === 'disk-full') {
      const injection = this.next === 'disk-full' ? 'full' : 'unknown';
      this.next = null;
      return injection;
    }
    const { uncertainChance, fullChance = 0 } = this.#scenario;
    if (fullChance > 0 && this.#dice.hits(fullChance)) return 'full';
    return uncertainChance > 0 && this.#dice.hits(uncertainChance) ? 'unknown' : 'go';
  }

  /** Applies the scenario's fault for this point. Returns whether it kills the engine. */
  #disrupts(): boolean {
    const { disruption, meets } = this.#scenario;
    if (meets?.at === this.points) this.next = meets.fault;
    if (disruption?.at !== this.points) return false;
    this.struckIn = this.phase;
    return disrupt(this.#faultTarget, disruption.what);
  }
}

/** Whether an effect with these possible faults may get the injection. */
function fits(injection: Injection, { lies, far }: PossibleFaults): boolean {
  if (injection === 'claimed' || injection === 'denied' || injection === 'garbled') return lies.includes(injection);
  return injection !== 'overtaken' || far;
}
