import type { Exit, ProcessHandle, StopAnswer } from '@idunn/authority';
import { type Evidence, type Outcome, ok } from '@idunn/kernel';
import type { ManagerContract } from '@idunn/release';
import type { Managers } from '../../supervisor/manager.ts';
import type { StartRequest } from '../../supervisor/start-request.ts';
import type { FileDigests } from '../file-digests.ts';
import { type FoundProcess, statusOf } from '../find.ts';
import type { ProcessDriverOptions } from '../options.ts';
import { processFiles } from '../process-files.ts';
import type { ProcessHost } from '../start.ts';
import type { Ticket } from '../ticket.ts';
import { ManagedNames } from './names.ts';
import { ManagedProcesses } from './processes.ts';
import { startManaged } from './start.ts';

export interface ManagedSite {
  readonly options: ProcessDriverOptions;
  readonly machine: ProcessHost;
  readonly digests: FileDigests;
  readonly killMs: number;
  /** The process of this name may have ended. */
  readonly onHint: (name: string) => void;
}

/** The process supervisor's part for activations whose plan names a manager. */
export class ManagedSupervisor {
  readonly processes: ManagedProcesses;
  readonly #names: ManagedNames;
  readonly #site: ManagedSite;

  constructor(managers: Managers, site: ManagedSite) {
    const { machine, options, killMs, onHint } = site;
    const unified = machine.hierarchies.find(({ name }) => name === 'unified') ?? null;
    this.#site = site;
    this.#names = new ManagedNames(managers, onHint);
    this.processes = new ManagedProcesses(this.#names, { from: machine.from, unified, timers: options.timers, killMs });
  }

  start(request: StartRequest, contract: ManagerContract): Promise<Outcome<ProcessHandle>> {
    const files = this.#files(request.activation.activation);
    return startManaged(request, contract, this.processes, { ...this.#site, files });
  }

  find(ticket: Ticket, contract: ManagerContract): Promise<Evidence<FoundProcess>> {
    const name = ticket.activation;
    return this.processes.find({ name, files: this.#files(name), ticket, contract });
  }

  stop({ activation, identity }: ProcessHandle, graceMs: number): Promise<StopAnswer> {
    return this.processes.stop(activation, identity, graceMs);
  }

  async lastExit(ticket: Ticket, contract: ManagerContract): Promise<Exit | null> {
    const hasEnded = statusOf(ticket, this.#files(ticket.activation), this.#site.machine.from) !== 'running';
    return hasEnded ? this.processes.exit(ticket.activation, contract) : null;
  }

  /** Opens the manager of a process that is watched, so that its hints arrive. */
  async listen(name: string): Promise<void> {
    const record = this.#names.read(name);
    if (record !== null) await this.#names.manager(record.contract.driver);
  }

  async forget(activation: string): Promise<void> {
    this.#names.forgetExit(activation);
    await this.sweep((record) => record.activation === activation);
  }

  close(): void {
    this.#names.close();
  }

  /** Answers the first refusal, and goes on with the other names. */
  async sweep(isOver: (record: { target: string; activation: string }) => boolean): Promise<Outcome<'removed'>> {
    let outcome: Outcome<'removed'> = ok('removed');
    for (const { name, contract } of (await this.#names.all()).filter(isOver)) {
      const removed = await this.#names.remove(name, contract);
      if (outcome.ok) outcome = removed;
    }
    return outcome;
  }

  #files(activation: string) {
    return processFiles(this.#site.options.roots.runtime, activation);
  }
}
