import { existsSync } from 'node:fs';
import type { Exit, ProcessHandle, StopAnswer } from '@idunn/authority';
import type { LaunchContract, ManagerContract } from '@idunn/config';
import { absent, type Digest, type Evidence, type Outcome, ok, seen, unknown } from '@idunn/kernel';
import type { ObservedRuntime } from '@idunn/readiness';
import type { Joining } from '../../supervisor/joining.ts';
import type { Managers } from '../../supervisor/manager.ts';
import type { StartRequest } from '../../supervisor/start-request.ts';
import { carriersOf } from '../carriers.ts';
import type { FileDigests } from '../file-digests.ts';
import { type FoundProcess, statusOf } from '../find.ts';
import type { ProcessDriverOptions } from '../options.ts';
import { processFiles } from '../process-files.ts';
import type { ProcessHost } from '../start.ts';
import { readProcess, type Ticket } from '../ticket.ts';
import { Disagreements } from './disagreements.ts';
import { ManagedJoins } from './joined.ts';
import { type ManagedName, ManagedNames } from './names.ts';
import { ManagedProcesses } from './processes.ts';
import { startManaged } from './start.ts';

export interface ManagedContext {
  readonly options: ProcessDriverOptions;
  readonly machine: ProcessHost;
  readonly digests: FileDigests;
  readonly killMs: number;
  /** Called when the process of this name may have exited. */
  readonly onHint: (name: string) => void;
}

/** The process supervisor's part for activations whose plan names a manager. */
export class ManagedSupervisor {
  readonly processes: ManagedProcesses;
  readonly joins: ManagedJoins;
  readonly disagreements: Disagreements;
  readonly #names: ManagedNames;
  readonly #context: ManagedContext;

  constructor(managers: Managers, context: ManagedContext) {
    const { machine, options, killMs, onHint } = context;
    const unified = machine.hierarchies.find(({ name }) => name === 'unified') ?? null;
    this.#context = context;
    this.#names = new ManagedNames(managers, onHint);
    this.processes = new ManagedProcesses(this.#names, { from: machine.from, unified, timers: options.timers, killMs });
    this.joins = new ManagedJoins(this.processes, context);
    this.disagreements = new Disagreements(this.#names, options);
  }

  start(request: StartRequest, contract: ManagerContract): Promise<Outcome<ProcessHandle>> {
    const files = this.#files(request.activation.activation);
    return startManaged(request, contract, this.processes, { ...this.#context, files });
  }

  async find(ticket: Ticket, contract: ManagerContract): Promise<Evidence<FoundProcess>> {
    const name = ticket.activation;
    const files = this.#files(name);
    const main = await this.processes.find({ name, files, ticket, contract });
    const identity = main.kind === 'absent' ? readProcess(files) : null;
    if (identity === null || identity === 'damaged') return main;
    const joined = await this.joins.findAny(name);
    return joined.kind === 'seen' ? seen({ identity, main: 'ended' }) : joined;
  }

  /**
   * Asks the managers about an activation that has no ticket and no visible process. A manager may still run it (I10).
   */
  async findByName(activation: string): Promise<Evidence<never>> {
    if (existsSync(this.#files(activation).gone)) return absent;
    for (const { name, contract } of await this.#namesOf(activation)) {
      const state = await this.#names.ask(name, contract);
      if (state.kind === 'unknown') return state;
      if (state.kind === 'seen' && state.value.kind !== 'ended')
        return unknown(`${contract.driver} still runs ${name}`);
    }
    return absent;
  }

  async withChange(
    { activation, identity }: ProcessHandle,
    observed: Evidence<ObservedRuntime<ProcessHandle['identity']>>,
  ) {
    if (observed.kind !== 'seen') return observed;
    const changed = await this.disagreements.lately(activation, identity);
    if (changed.kind === 'unknown') return seen({ ...observed.value, unanswered: changed.because });
    return changed.kind === 'seen' ? seen({ ...observed.value, changed: changed.value }) : observed;
  }

  /** Stops an activation together with its joined processes, including one that is just starting (I1). */
  async stop(handle: ProcessHandle, graceMs: number, joins: Pick<Joining, 'withoutJoined'>): Promise<StopAnswer> {
    const [main, further] = await Promise.all([
      this.processes.stop(handle.activation, handle.identity, graceMs),
      joins.withoutJoined(handle.activation, graceMs, async () => null),
    ]);
    if (further.kind === 'unknown') return further;
    // Also stop by name, because the names survive the loss of the runtime directory and its tickets.
    for (const { name } of main.kind === 'gone' ? await this.#namesOf(handle.activation) : []) {
      const left = await this.processes.stop(name, null, 0);
      if (left.kind !== 'gone') return left;
    }
    return main;
  }

  async lastExit(ticket: Ticket, contract: ManagerContract): Promise<Exit | null> {
    const hasEnded = statusOf(ticket, this.#files(ticket.activation), this.#context.machine.from) !== 'running';
    return hasEnded ? this.processes.exit(ticket.activation, contract) : null;
  }

  /**
   * Queries each name once, because a manager sends events and output only for names that this daemon has asked about.
   */
  async listen(activation: string): Promise<void> {
    for (const { name, contract } of await this.#namesOf(activation)) await this.#names.ask(name, contract);
  }

  async forget(activation: string): Promise<void> {
    this.#names.forgetExit(activation);
    this.disagreements.forget(activation);
    await this.clear(null, activation);
  }

  /** See `ProcessManager.isolates`. */
  async isolates({ driver }: ManagerContract): Promise<Outcome<boolean>> {
    const manager = await this.#names.manager(driver);
    return manager.ok ? ok(manager.value.isolates === true) : manager;
  }

  async reserveUsers(target: string, launch: LaunchContract, release: Digest) {
    const contract = launch.manager;
    const manager = contract && (await this.#names.manager(contract.driver));
    if (manager?.ok === false) return manager;
    if (manager?.value.images) return manager.value.images.identity(target, launch, release);
    if (manager?.value.reserveUsers === undefined) throw new TypeError('this launch has no dynamic users');
    return manager.value.reserveUsers(target);
  }

  async releaseUsers(target: string, contract: ManagerContract | undefined): Promise<void> {
    const manager = contract && (await this.#names.manager(contract.driver));
    const released = manager?.ok === true ? await manager.value.releaseUsers?.(target) : manager;
    if (released?.ok === false) throw new Error(released.refusal.reason);
  }

  async collectLogs(activation: string, contract: ManagerContract, last: boolean): Promise<void> {
    const manager = await this.#names.manager(contract.driver);
    if (manager.ok) await manager.value.collectLogs?.(activation, last);
  }

  close(): void {
    this.#names.close();
  }

  /** Removes the names of activations that were retired or ran in an earlier boot. Returns the first refusal. */
  async clear(target: string | null, retired?: string): Promise<Outcome<'removed'>> {
    let outcome: Outcome<'removed'> = ok('removed');
    for (const record of await this.#names.all()) {
      if (target !== null && record.target !== target) continue;
      if (record.activation !== retired && !(await this.#isOver(record))) continue;
      const removed = await this.#names.remove(record.name, record.contract);
      if (outcome.ok) outcome = removed;
    }
    return outcome;
  }

  /**
   * Whether a name's activation has ended. A missing ticket is not enough, because a program may outlive its runtime
   * directory and still serve.
   */
  async #isOver({ activation, bootId }: ManagedName): Promise<boolean> {
    const { from } = this.#context.machine;
    if (bootId !== from.bootId) return true;
    const { ticket, gone } = this.#files(activation);
    return !existsSync(ticket) && (existsSync(gone) || (await carriersOf(activation, from)).length === 0);
  }

  async #namesOf(activation: string): Promise<readonly ManagedName[]> {
    const { bootId } = this.#context.machine.from;
    return (await this.#names.all()).filter((one) => one.activation === activation && one.bootId === bootId);
  }

  #files(activation: string) {
    return processFiles(this.#context.options.roots.runtime, activation);
  }
}
