import type { Command, TransactionResult } from '@idunn/authority';
import { ownFaults } from './checkers/check.ts';
import { converged, keptServing, type Promised } from './checkers/replicas.ts';
import type { Violation } from './checkers/types.ts';
import { NO_FAULTS, type Scenario } from './scenario.ts';
import { type Broken, Simulation } from './simulation.ts';
import type { TargetShape } from './world/sources.ts';

const TARGET = 'app';
const LOOK_MS = 20;
const COMMAND_LIMIT_MS = 400_000;
/** Within this time, continuity has restarted whatever died. */
const SETTLE_MS = 30_000;

export type ScalingCommand<C = Command> = C extends Command
  ? Omit<C, 'operationId' | 'target' | 'actor' | 'tenant'> & { readonly actor?: string }
  : never;

/** One target with replicas, and an operator who gives one command at a time. */
export class Scaling {
  readonly simulation: Simulation;
  readonly violations: Violation[] = [];
  #commands = 0;

  constructor(scenario: Partial<Scenario> = {}, broken: Broken = {}, shape: Partial<TargetShape> = {}) {
    const shapes = { [TARGET]: { stores: 0, routed: true, ...shape } };
    this.simulation = new Simulation({ ...NO_FAULTS, seed: 1, deploys: [], shapes, ...scenario }, broken);
    this.simulation.begin();
  }

  /** Submits a command, again if the engine dies meanwhile, and returns its transaction. */
  async give(request: ScalingCommand): Promise<string> {
    const operationId = `op-${String((this.#commands += 1)).padStart(4, '0')}`;
    const command = { actor: 'ada', ...request, operationId, target: TARGET, tenant: 'local' };
    return this.until(async () => {
      const reply = await this.simulation.engine?.submit(command);
      return reply?.ok === true ? reply.value.transaction : null;
    });
  }

  resultOf(transaction: string): Promise<TransactionResult> {
    return this.until(async () => (await this.simulation.engine?.transaction(transaction))?.result ?? null);
  }

  /** Runs a command to its end, and checks the world against its guarantees. */
  async run(request: ScalingCommand, atLeast: number, refs: Promised['refs']): Promise<TransactionResult> {
    const { simulation } = this;
    const { world } = simulation;
    const promised = { from: world.ledger.entries.length, atLeast, refs };
    const result = await this.resultOf(await this.give(request));
    const guarantee = { ...promised, refs: result.refusal === null ? refs : null };
    const hasConverged = (): boolean => converged(world, TARGET, guarantee).length === 0;
    for (let waitedMs = 0; waitedMs < SETTLE_MS && !hasConverged(); waitedMs += 100) await simulation.pass(100);
    this.violations.push(...keptServing(world, guarantee), ...converged(world, TARGET, guarantee));
    this.violations.push(...ownFaults({ world, faults: simulation.faults.splice(0) }));
    return result;
  }

  /**
   * Repeats a call until it returns something other than `null`. No call is awaited, because an engine that dies during
   * a call never answers it.
   */
  async until<T>(ask: () => Promise<T | null>): Promise<T> {
    const answers: T[] = [];
    for (let waitedMs = 0; waitedMs < COMMAND_LIMIT_MS; waitedMs += LOOK_MS) {
      void ask().then(
        (answer) => answer === null || answers.push(answer),
        () => undefined,
      );
      await this.simulation.pass(LOOK_MS);
      if (answers[0] !== undefined) return answers[0];
    }
    throw new Error('the command did not end');
  }
}
