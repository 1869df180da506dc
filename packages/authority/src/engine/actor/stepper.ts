import type { Outcome } from '@idunn/kernel';
import { decide } from '../../decisions/decide.ts';
import { decideContinuity } from '../../decisions/restart/continuity.ts';
import { type EngineOptions, type EnginePorts, type FleetPorts, fleetPortsOf } from '../../ports/engine-ports.ts';
import type { Command, EngineEvent, OperationReceipt } from '../api.ts';
import type { EngineCore } from '../core.ts';
import { IncidentTracker } from '../incidents/incident-tracker.ts';
import { takeIn } from '../intake/intake.ts';
import { Journal } from '../journal.ts';
import { Library } from '../library.ts';
import { TargetActor } from './actor.ts';
import { takeUp } from './adopt.ts';
import type { RestartMemory } from './restart-controller.ts';
import { type RunMemory, TransactionRun } from './transaction-run.ts';

/** What an engine process knows of one target beside the records, as plain values. A crash takes it. */
export interface Memory {
  /** The transaction runs, by id. The released API fixes the name of this field and of the next. */
  readonly lanes: Readonly<Record<string, RunMemory>>;
  /** The restart controller. */
  readonly vigil: RestartMemory;
  /** Something happened that it has not yet decided about. */
  readonly due: boolean;
}

/** One target over its ports. The decisions are replaceable for the simulator's broken variants only. */
export interface StepperSetting {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly target: string;
  readonly decide?: typeof decide | undefined;
  readonly decideContinuity?: typeof decideContinuity | undefined;
}

export interface StepperResult {
  readonly memory: Memory;
  readonly told: readonly EngineEvent[];
  readonly faults: readonly unknown[];
}

/** An actor that decides only when it is told to. */
class SteppedActor extends TargetActor {
  due = false;

  override wake(): void {
    this.due = true;
  }

  async decides(): Promise<void> {
    this.due = false;
    super.wake();
    await this.settled();
  }
}

/**
 * The engine of one target, one step at a time, from any state of records and memory: the simulator's way through all
 * of them. An engine that steps is the engine that runs; it only stops after each durable write. Effects are begun by
 * `decide`, whose ports need not answer them, and carried out by `carryOut`.
 */
export class Stepper {
  readonly #journal: Journal;
  readonly #actor: SteppedActor;
  readonly #told: EngineEvent[] = [];
  readonly #faults: unknown[] = [];
  readonly #core: EngineCore;

  private constructor(setting: StepperSetting) {
    const { options } = setting;
    let hasWritten = false;
    const { store } = setting.ports;
    const ports: FleetPorts = {
      ...fleetPortsOf(setting.ports, options.machine),
      store: {
        ...store,
        commit: async (batch) => {
          const result = await store.commit(batch);
          hasWritten = true;
          return result;
        },
      },
    };
    const journal = new Journal(ports.store);
    const fault = (one: unknown): void => void this.#faults.push(one);
    const emit = (event: EngineEvent): void => void this.#told.push(event);
    this.#journal = journal;
    this.#core = {
      ports,
      journal,
      library: new Library(journal),
      incidents: new IncidentTracker(ports, journal, emit, fault, false),
      reader: { ports, options, journal, linkDown: () => false, standing: async () => [] },
      get stopped() {
        return hasWritten;
      },
      decide: setting.decide ?? decide,
      decideContinuity: setting.decideContinuity ?? decideContinuity,
      fresh: () => ({
        activation: ports.ids.fresh('act'),
        nonce: ports.ids.fresh('nonce'),
        request: ports.ids.fresh('req'),
      }),
      emit,
      fault,
      takenPorts: () => [],
      building: (_kind, _target, work) => work(),
      concluded: () => undefined,
    };
    this.#actor = new SteppedActor(this.#core, setting.target);
  }

  /** Takes a command in, as an engine that runs does. */
  static submit({ ports, options }: StepperSetting, command: Command): Promise<Outcome<OperationReceipt>> {
    return takeIn({ ports: fleetPortsOf(ports, options.machine), options, journal: new Journal(ports.store) }, command);
  }

  /** A new engine over what is durable; `null` where nothing of the target is. */
  static async takeOver(setting: StepperSetting): Promise<StepperResult | null> {
    const stepper = new Stepper(setting);
    const { target } = setting;
    const held = await stepper.#journal.read('target', target);
    if (held === null) return null;
    const continuity = await stepper.#journal.read('continuity', target);
    await takeUp(stepper.#core, [{ actor: stepper.#actor, target: held, continuity }]);
    return stepper.#step();
  }

  /** Reads, decides and follows: up to the first durable write, or until there is nothing to decide. */
  static async decide(setting: StepperSetting, memory: Memory): Promise<StepperResult> {
    const stepper = await Stepper.#recalled(setting, memory);
    await stepper.#actor.decides();
    return stepper.#step();
  }

  /** Carries out one effect that was begun, by its key: of the run of a transaction, or of continuity. */
  static async carryOut(
    setting: StepperSetting,
    memory: Memory,
    run: string | null,
    key: string,
  ): Promise<StepperResult> {
    const stepper = await Stepper.#recalled(setting, memory);
    const actor = stepper.#actor;
    if (run === null) await actor.restarts.carryOut(key);
    else {
      const held = actor.runs.get(run);
      if (held !== undefined) await actor.carryOut(held, key);
    }
    return stepper.#step();
  }

  /** The driver tells of a death, and its lease connection closes. */
  static async tellDeath(setting: StepperSetting, memory: Memory, activation: string): Promise<StepperResult> {
    const stepper = await Stepper.#recalled(setting, memory);
    stepper.#actor.dropReadings();
    stepper.#actor.closed(activation);
    return stepper.#step();
  }

  static async #recalled(setting: StepperSetting, memory: Memory): Promise<Stepper> {
    const stepper = new Stepper(setting);
    const actor = stepper.#actor;
    for (const [id, known] of Object.entries(memory.lanes)) {
      const held = await stepper.#journal.read('transaction', id);
      if (held === null) throw new Error(`the transaction ${id} is not recorded`);
      const run = new TransactionRun(held.value, held.generation);
      run.recall(known);
      actor.runs.set(id, run);
    }
    actor.restarts.recall(memory.vigil);
    actor.due = memory.due;
    return stepper;
  }

  #step(): StepperResult {
    const { runs, restarts, due } = this.#actor;
    const memory: Memory = {
      lanes: Object.fromEntries([...runs].map(([id, run]) => [id, run.memory])),
      vigil: restarts.memory,
      due,
    };
    return { memory, told: this.#told, faults: this.#faults };
  }
}
