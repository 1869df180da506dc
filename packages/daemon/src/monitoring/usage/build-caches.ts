import { type EngineEvent, MachineSilent, type TargetView } from '@idunn/authority';
import { type Clock, messageOf, type Outcome, RoundLoop, type Timers } from '@idunn/kernel';

/** How often a machine with a pruning due is checked for running deployments. */
const LOOK_MS = 10_000;
/** Every machine is also pruned daily, because trials and other people's builds fill the cache too. */
const DAILY = { firstMs: 600_000, everyMs: 86_400_000 } as const;
const PRUNE_LIMIT_MS = 600_000;
const BUILD_PHASES: readonly string[] = ['materialized', 'sealed', 'sealing'];

export interface BuildCachesDeps {
  readonly machines: () => readonly string[];
  /** The machine that builds the target. */
  readonly machineOf: (target: string) => string;
  readonly transactionOf: (target: string) => Promise<Pick<NonNullable<TargetView['transaction']>, 'waitingOn'> | null>;
  /** Returns `undefined` if the machine's agent is too old for that. */
  readonly limit: (machine: string, signal: AbortSignal) => Promise<Outcome<unknown> | undefined>;
  readonly clock: Pick<Clock, 'monotonicMs'>;
  readonly timers: Timers;
  readonly warn: (text: string) => void;
}

/**
 * Has each machine prune Docker's build cache to its limit, after a build and daily. That happens only while no
 * transaction runs on the machine. One that begins ends the pruning, which goes on afterwards.
 */
export class BuildCaches {
  readonly #deps: BuildCachesDeps;
  readonly #loop: RoundLoop;
  readonly #due = new Set<string>();
  /** The targets that have had an event since they were last seen idle. */
  readonly #active = new Set<string>();
  readonly #pruning = new Map<string, AbortController>();
  #dailyMs: number;

  constructor(deps: BuildCachesDeps) {
    this.#deps = deps;
    this.#dailyMs = deps.clock.monotonicMs() + DAILY.firstMs;
    this.#loop = new RoundLoop(deps.timers, () => this.#round());
  }

  start(): void {
    this.#loop.runIn(this.#due.size > 0 ? LOOK_MS : DAILY.firstMs);
  }

  stop(): Promise<void> {
    return this.#loop.stop();
  }

  notice(event: EngineEvent): void {
    if (event.event !== 'queued' && event.event !== 'phase') return;
    const machine = this.#deps.machineOf(event.target);
    this.#active.add(event.target);
    this.#pruning.get(machine)?.abort();
    if (event.event !== 'phase' || !BUILD_PHASES.includes(event.phase)) return;
    if (this.#due.size === 0) this.#loop.runIn(LOOK_MS);
    this.#due.add(machine);
  }

  async #round(): Promise<number> {
    const { clock, machines } = this.#deps;
    if (clock.monotonicMs() >= this.#dailyMs) {
      this.#dailyMs = clock.monotonicMs() + DAILY.everyMs;
      for (const machine of machines()) this.#due.add(machine);
    }
    await Promise.all([...this.#due].map((machine) => this.#pruneIfIdle(machine)));
    return this.#due.size > 0 ? LOOK_MS : Math.max(0, this.#dailyMs - clock.monotonicMs());
  }

  /** A failure is not retried before the next build or day, because Docker may be stopped on purpose. */
  async #pruneIfIdle(machine: string): Promise<void> {
    const { limit, timers, warn } = this.#deps;
    const interrupted = new AbortController();
    const signal = AbortSignal.any([interrupted.signal, this.#loop.stopped]);
    const withdraw = timers.after(PRUNE_LIMIT_MS, () => interrupted.abort());
    this.#pruning.set(machine, interrupted);
    let problem: string | null = null;
    try {
      if (!(await this.#isIdle(machine, signal))) return;
      const limited = await limit(machine, signal);
      if (limited?.ok === false) problem = limited.refusal.reason;
    } catch (fault) {
      if (!(fault instanceof MachineSilent)) problem = messageOf(fault);
    } finally {
      withdraw();
      this.#pruning.delete(machine);
    }
    if (signal.aborted) return;
    this.#due.delete(machine);
    if (problem !== null) warn(`Docker’s build cache on ${machine} was not pruned: ${problem}`);
  }

  async #isIdle(machine: string, interrupted: AbortSignal): Promise<boolean> {
    const { machineOf, transactionOf } = this.#deps;
    for (const target of [...this.#active].filter((one) => machineOf(one) === machine)) {
      const transaction = await transactionOf(target);
      // A transaction that only an operator can continue may wait for days. Its next phase interrupts the pruning.
      const wait = transaction?.waitingOn;
      const isRunning = transaction !== null && !(wait?.until === null && wait.endsAlone === false);
      if (isRunning || interrupted.aborted) return false;
      this.#active.delete(target);
    }
    return true;
  }
}
