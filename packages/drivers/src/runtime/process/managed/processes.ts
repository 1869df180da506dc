import { join } from 'node:path';
import type { Exit, StopAnswer } from '@idunn/authority';
import type { ManagerContract } from '@idunn/config';
import { absent, type Evidence, type Outcome, ok, pause, refusal, refused, seen, Turns, unknown } from '@idunn/kernel';
import type { ProcessIdentity } from '@idunn/readiness';
import { identify, populated, signal, vital, whenEmpty } from '@idunn/system';
import type { ManagedProcess, ManagedStart } from '../../supervisor/manager.ts';
import type { FoundProcess } from '../find.ts';
import type { ProcessFiles } from '../process-files.ts';
import { notStartable } from '../program-file.ts';
import { stopGroup } from '../stop.ts';
import { readProcess, recordProcess, type Ticket } from '../ticket.ts';
import { hears, isDeaf } from './deaf.ts';
import { type IdentityContext, identifyManaged } from './identify.ts';
import { type ManagedNames, unreachable } from './names.ts';

/** One process under a manager: an activation's main process or a joined process. */
export interface Managed {
  readonly name: string;
  readonly files: ProcessFiles;
  readonly ticket: Ticket;
  readonly contract: ManagerContract;
}

/** A manager learns of an exit shortly after /proc shows it. Poll this many times, at the interval below. */
const EXIT_LOOKS = 20;
/** The exit of a job or command is its result, so it is worth a longer wait. */
const TASK_EXIT_LOOKS = 400;
const EXIT_LOOK_MS = 25;

/** Starts, finds and stops processes through their managers, and proves each answer by /proc where it can. */
export class ManagedProcesses {
  readonly names: ManagedNames;
  readonly #context: IdentityContext & { readonly killMs: number };
  readonly #turns = new Turns();
  /** The names that this daemon is starting now. Any other start without a process record was interrupted. */
  readonly #starting = new Set<string>();

  constructor(names: ManagedNames, context: IdentityContext & { readonly killMs: number }) {
    this.names = names;
    this.#context = context;
  }

  /**
   * Starts a process and returns its identity. `begin` writes the ticket. Nothing is written before the manager has
   * answered, so an unreachable manager leaves no ambiguous state.
   */
  async start(managed: Managed, start: ManagedStart<ManagerContract>, begin: () => Promise<Outcome<unknown>>) {
    const { name, contract, ticket } = managed;
    this.names.forgetExit(name);
    const manager = await this.names.manager(contract.driver);
    if (!manager.ok) return manager;
    const existing = await this.names.ask(name, contract);
    if (existing.kind === 'unknown') return unreachable(contract.driver, existing.because);
    if (existing.kind === 'seen') return refused(refusal('manager-name-taken', `${contract.driver} knows ${name}.`));

    this.#starting.add(name);
    try {
      const begun = await begin();
      if (!begun.ok) return begun;
      const { target, activation, bootId, stopSignal } = ticket;
      await this.names.add({ name, contract, target, activation, bootId, stopSignal });
      const started = await manager.value.start(start);
      const identified = started.ok ? await this.#take(managed, started.value, start.request.command.argv[0]) : started;
      if (identified.ok) return identified;
      // Ask the manager first. That caches the exit, which the manager forgets at the removal.
      await this.names.ask(name, contract);
      await this.names.remove(name, contract);
      return identified;
    } finally {
      this.#starting.delete(name);
    }
  }

  /** Identifies and records a process that the manager has just started. Refuses one without its own control group. */
  async #take(managed: Managed, started: ManagedProcess, program: string): Promise<Outcome<ProcessIdentity>> {
    const identity = await this.#identify(managed, started);
    if (identity.kind === 'unknown') return notStartable(program, identity.because);
    if (identity.kind === 'absent') {
      const exit = await this.exit(managed.name, managed.contract);
      const how = exit === null ? '' : `, with ${exit.signal ?? `code ${exit.code}`}`;
      return notStartable(program, `it ended at once${how}`);
    }
    if (identity.value.controlGroup === null) {
      return refused(refusal('manager-shares-group', `${started.unit} has no control group of its own.`));
    }
    await recordProcess(managed.files, identity.value);
    return ok(identity.value);
  }

  /**
   * Identifies the process that the manager reported. The manager must report the same pid before and after /proc is
   * read, which rules out a recycled pid.
   */
  async #identify(managed: Managed, reported: ManagedProcess): Promise<Evidence<ProcessIdentity>> {
    const { name, contract } = managed;
    const identity = await identifyManaged(reported, managed, this.#context);
    if (identity.kind !== 'seen') return identity;
    const state = await this.names.ask(name, contract);
    if (state.kind !== 'seen') return state;
    const { value } = state;
    return value.kind === 'running' && value.pid === reported.pid && value.run === reported.run ? identity : absent;
  }

  /** Finds a process. `absent` means that nothing of its tree runs, and that the manager will start nothing. */
  async find(managed: Managed): Promise<Evidence<FoundProcess>> {
    const { name, contract, files, ticket } = managed;
    if (this.#starting.has(name)) return unknown(`${contract.driver} is starting it`);
    if (ticket.bootId !== this.#context.from.bootId) return absent;
    const identity = readProcess(files);
    if (identity === null || identity === 'damaged') return this.#turns.take(name, () => this.#findUnrecorded(managed));

    const mainAlive = vital(identity, this.#context.from);
    if (mainAlive.kind !== 'absent') return mainAlive.kind === 'seen' ? seen({ identity, main: 'alive' }) : mainAlive;
    const directory = this.#directory(identity);
    const groupPopulated = directory === null ? NO_HIERARCHY : populated(directory);
    if (groupPopulated.kind !== 'absent')
      return groupPopulated.kind === 'seen' ? seen({ identity, main: 'ended' }) : groupPopulated;

    if (this.names.read(name) === null) return absent;
    // Someone may have restarted the unit by hand. That run does not count as the activation, but must be stopped with
    // it.
    const state = await this.names.ask(name, contract);
    if (state.kind !== 'seen') return state;
    const { value } = state;
    const isOver = value.kind === 'ended' || (value.kind === 'running' && value.pid === identity.pid);
    return isOver ? absent : seen({ identity, main: 'ended' });
  }

  /**
   * Recovers an interrupted start: adopts the process if it runs, and otherwise removes the unit so that it cannot
   * start later (I1).
   */
  async #findUnrecorded(managed: Managed): Promise<Evidence<FoundProcess>> {
    const { name, contract } = managed;
    if (this.names.read(name) === null) return absent;
    const state = await this.names.ask(name, contract);
    if (state.kind === 'unknown') return state;
    if (state.kind === 'seen' && state.value.kind === 'running') {
      const identity = await this.#identify(managed, state.value);
      if (identity.kind === 'unknown') return identity;
      if (identity.kind === 'seen' && identity.value.controlGroup !== null) {
        await recordProcess(managed.files, identity.value);
        return seen({ identity: identity.value, main: 'alive' });
      }
    }
    const removed = await this.names.remove(name, contract);
    return removed.ok ? absent : unknown(removed.refusal.reason);
  }

  /**
   * Stops the control group and removes the name from the manager, so that nobody can restart it by hand. `identity` is
   * `null` if `find` returned absent.
   */
  async stop(
    name: string,
    identity: ProcessIdentity | null,
    graceMs: number,
    beforeRemoval?: () => Promise<unknown>,
  ): Promise<StopAnswer> {
    const { from, timers, killMs } = this.#context;
    if (identity === null) return this.#remove(name);
    // Nothing outlives a boot, whatever the manager answers.
    if (identity.bootId !== from.bootId) return this.#remove(name).then(() => GONE);
    const directory = this.#directory(identity);
    if (directory === null) return NO_HIERARCHY;
    // If the daemon may not signal the processes, the removal below makes the manager stop them.
    const stopSignal = this.names.read(name)?.stopSignal;

    const waitMs = isDeaf(identity.pid, directory, stopSignal) ? 0 : graceMs;
    // Signal the first process alone only if it handles the stop signal. A shell without a handler would not pass the
    // signal on, so then the whole group gets SIGTERM.
    const isAskedAlone = stopSignal !== undefined && hears(identity.pid, stopSignal);
    const signalMain = isAskedAlone ? () => signal(identity, stopSignal, from) : undefined;
    const stopped = await stopGroup(directory, waitMs, this.#context, signalMain).catch(() => null);

    await beforeRemoval?.();
    const removed = await this.#remove(name);
    if (removed.kind !== 'gone') return removed;
    const survivors = await whenEmpty(directory, killMs, timers);
    if (survivors.kind === 'absent') return stopped?.kind === 'gone' ? stopped : { ...GONE, forced: true };
    return survivors.kind === 'unknown' ? survivors : outlives(name);
  }

  async #remove(name: string): Promise<StopAnswer> {
    const contract = this.names.read(name)?.contract;
    if (contract === undefined) return GONE;
    const { from } = this.#context;
    const state = await this.names.ask(name, contract);
    // A run that someone started by hand may be in another control group.
    const run =
      state.kind === 'seen' && state.value.kind === 'running' ? identify(state.value.pid, null, from) : absent;
    const removed = await this.names.remove(name, contract);
    if (!removed.ok) return { kind: 'unknown', because: removed.refusal.reason };
    return run.kind === 'seen' && vital(run.value, from).kind !== 'absent' ? outlives(name) : GONE;
  }

  /** Asks the manager how an exited process ended. */
  async exit(name: string, contract: ManagerContract): Promise<Exit | null> {
    // A joined process is named `ACTIVATION.NAME`.
    const maxPolls = name.includes('.') ? TASK_EXIT_LOOKS : EXIT_LOOKS;
    for (let pollsLeft = maxPolls; pollsLeft > 0 && this.names.exit(name) === null; pollsLeft -= 1) {
      const state = await this.names.ask(name, contract);
      if (state.kind !== 'seen' || state.value.kind === 'ended') break;
      await pause(this.#context.timers, EXIT_LOOK_MS);
    }
    return this.names.exit(name);
  }

  #directory({ controlGroup }: ProcessIdentity): string | null {
    const { unified } = this.#context;
    return unified === null || controlGroup === null ? null : join(unified.mount, controlGroup);
  }
}

const NO_HIERARCHY = { kind: 'unknown', because: 'the control group hierarchy is not mounted any more' } as const;
const GONE = { kind: 'gone', proof: 'tree-empty', forced: false } as const;
const outlives = (name: string): StopAnswer => ({ kind: 'unknown', because: `${name} outlives its removal` });
