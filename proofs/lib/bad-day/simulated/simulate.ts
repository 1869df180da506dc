import assert from 'node:assert/strict';
import type { EngineApi, EnginePorts } from '@idunn/authority';
import { ALL_KINDS, type WatchingDaemon, watchingDaemon } from '@idunn/daemon/testing';
import { ok } from '@idunn/kernel';
import { CALM, type Dice, dice, Simulation } from '@idunn/simulator';
import { type EngineInstance, oneWriter, ownFaults } from '@idunn/simulator/testing';
import { Ledger, type ListedBackup } from '../ledger.ts';
import { type Log, play } from '../operator.ts';
import type { Report } from '../report.ts';
import type { Sequence } from '../sequence.ts';
import {
  type AppState,
  type Code,
  type CommandResult,
  FIRST_CODE,
  type Server,
  type ServiceStatus,
} from '../server.ts';
import { type Ask, SimulatedCommands } from './commands.ts';
import { Disk } from './data.ts';
import { type Machine, withApp } from './host.ts';
import { SERVICE, SHAPES, Sources } from './sources.ts';
import { ROUND_MS, SimulatedVisitors } from './visitors.ts';

const ASK = { againMs: 50, limitMs: 400_000 } as const;
/** A deployment passes about 100 crash points. The later ones are in the watch's rollback, or in the next command. */
const CRASH = { chance: 0.4, withinPoints: 200 } as const;

/** Changes the ports of each engine, to show that the checks can fail. */
export type Mutation = (ports: EnginePorts) => EnginePorts;

export type SimulatedReport = Report & { readonly crashes: number };

/** Plays a sequence against the real engine and watch, in virtual time, while the daemon crashes. */
export async function simulate(
  sequence: Sequence,
  log: Log,
  mutation: Mutation = (ports) => ports,
): Promise<SimulatedReport> {
  const server = new SimulatedServer(sequence, mutation);
  await server.commit(FIRST_CODE);
  const first = await server.run(['up', SERVICE]);
  assert.ok(first.succeeded, first.output);
  const report = await play(server, sequence, log);
  const { world, faults } = server.simulation;
  assert.deepEqual([...ownFaults({ world, faults }), ...oneWriter(world)], []);
  return { ...report, crashes: world.ledger.of('crash').length };
}

class SimulatedServer implements Server {
  readonly service = SERVICE;
  readonly ledger = new Ledger();
  readonly simulation: Simulation;
  readonly #scenario: { crashAt: number | null };
  readonly #dice: Dice;
  readonly #machine: Machine;
  readonly #visitors: SimulatedVisitors;
  readonly #commands: SimulatedCommands;
  #daemon: WatchingDaemon | null = null;
  #started: EngineApi | null = null;

  constructor(sequence: Sequence, mutation: Mutation) {
    // With an even seed, no launch dies with the daemon that has just made it, so a sound commit must go live.
    const scenario = {
      ...CALM,
      seed: sequence.seed * 2,
      shapes: { [SERVICE]: SHAPES[sequence.store] },
      deploys: [],
    };
    this.#scenario = scenario;
    this.#dice = dice(sequence.seed);
    this.simulation = new Simulation(scenario, {
      kinds: ALL_KINDS,
      hosts: (ports, _world, instance) => mutation(this.#nextDaemon(ports, instance).ports),
      start: async (engine) => {
        await this.#daemon?.start(engine);
        this.#started = engine;
      },
    });
    const { world } = this.simulation;
    this.#machine = { world, disk: new Disk(), sources: new Sources(world, sequence) };
    // Further pages make a sequence slower, so only one that loses them has them.
    const losesPages = sequence.episodes.flat().some((step) => step.kind === 'commit' && step.bug === 'vanish');
    this.#visitors = new SimulatedVisitors(this.#machine, this.ledger, losesPages);
    this.#commands = new SimulatedCommands(this.#machine, this.#ask);
    this.simulation.begin();
  }

  nowMs(): number {
    return this.simulation.time.clock.wallMs();
  }

  async commit(code: Code): Promise<void> {
    this.#machine.sources.commit(code);
  }

  async run(words: readonly string[]): Promise<CommandResult> {
    const { points } = this.simulation;
    if (this.#dice.hits(CRASH.chance)) this.#scenario.crashAt = points + this.#dice.between(1, CRASH.withinPoints);
    const result = await this.#commands.run(words);
    await this.simulation.pass(1);
    return result;
  }

  async backups(): Promise<readonly ListedBackup[]> {
    return [...this.#machine.disk.backups.values()].toReversed();
  }

  status(): Promise<ServiceStatus> {
    return this.#ask(async (engine, daemon) => {
      const { transaction, incidents } = (await engine.target(SERVICE)) ?? assert.fail();
      const texts = incidents.map(({ code, detail, remedy }) => `${code}: ${detail}\n${remedy}`);
      return {
        isBusy: transaction !== null,
        watch: daemon.watchState(),
        incidents: texts.join('\n'),
      };
    });
  }

  async askApp(): Promise<AppState | null> {
    return this.#visitors.visit();
  }

  nextVisits(): Promise<void> {
    return this.simulation.pass(ROUND_MS);
  }

  async withoutVisitors<T>(work: () => Promise<T>): Promise<T> {
    this.#visitors.isAway = true;
    const result = await work();
    this.#visitors.isAway = false;
    return result;
  }

  #nextDaemon(ports: EnginePorts, instance: EngineInstance): WatchingDaemon {
    this.#daemon = watchingDaemon({
      target: SERVICE,
      ports: withApp(this.#machine, instance, ports),
      binding: () => this.#machine.sources.binding,
      rewriteBinding: (text) => this.#machine.sources.takeVariableOf(text),
      accessLog: async (_target, { since = 0, follow }, signal) =>
        ok(this.#visitors.accessLog(since, follow ? ports.timers : null, signal)),
      onFault: (fault) => void this.simulation.faults.push(fault),
    });
    return this.#daemon;
  }

  readonly #ask: Ask = async <T>(question: (engine: EngineApi, daemon: WatchingDaemon) => Promise<T | undefined>) => {
    const { time } = this.simulation;
    const answers: T[] = [];
    for (const untilMs = time.nowMs + ASK.limitMs; time.nowMs < untilMs;) {
      const { engine } = this.simulation;
      if (engine !== null && engine === this.#started && this.#daemon !== null) {
        void question(engine, this.#daemon).then((answer) => answer === undefined || answers.push(answer));
      }
      await time.run(() => answers.length > 0, time.nowMs + ASK.againMs);
      if (answers[0] !== undefined) return answers[0];
    }
    return assert.fail(`the daemon did not answer. ${this.simulation.faults.join('\n')}`);
  };
}
