import { join } from 'node:path';
import type { Exit, StopAnswer } from '@idunn/authority';
import { absent, type Evidence, type Outcome, ok, pause, refusal, refused, seen, Turns, unknown } from '@idunn/kernel';
import type { ProcessIdentity } from '@idunn/readiness';
import type { ManagerContract } from '@idunn/release';
import { populated, whenEmpty } from '../../../system/linux/control-group.ts';
import { identify, vital } from '../../../system/linux/identity.ts';
import type { ManagedProcess, ManagedStart } from '../../supervisor/manager.ts';
import type { FoundProcess } from '../find.ts';
import type { ProcessFiles } from '../process-files.ts';
import { notStartable } from '../program-file.ts';
import { stopGroup } from '../stop.ts';
import { readProcess, recordProcess, type Ticket } from '../ticket.ts';
import { isDeaf } from './deaf.ts';
import { type IdentityContext, identifyManaged } from './identify.ts';
import { type ManagedNames, unreachable } from './names.ts';

/** One process under a manager, the main one of an activation or a further one. */
export interface Managed {
  readonly name: string;
  readonly files: ProcessFiles;
  readonly ticket: Ticket;
  readonly contract: ManagerContract;
}

/** A manager learns of an exit a moment after /proc shows it: looks, and milliseconds between them. */
const EXIT_LOOKS = 20;
/** The exit of a job or command is its result, so it is worth a longer wait. */
const TASK_EXIT_LOOKS = 400;
const EXIT_LOOK_MS = 25;

/** Starts, finds and stops processes through their managers, and proves each answer by /proc where it can. */
export class ManagedProcesses {
  readonly names: ManagedNames;
  readonly #context: IdentityContext & { readonly killMs: number };
  readonly #turns = new Turns();
  /** Names whose start this daemon waits for. Any other start without a record was cut off. */
  readonly #starting = new Set<string>();

  constructor(names: ManagedNames, context: IdentityContext & { readonly killMs: number }) {
    this.names = names;
    this.#context = context;
  }

  /** `begin` takes the ticket. Before it nothing is written, so a manager that is away leaves no doubt behind. */
  async start(one: Managed, start: ManagedStart<ManagerContract>, begin: () => Promise<Outcome<unknown>>) {
    const { name, contract, ticket } = one;
    this.names.forgetExit(name);
    const manager = await this.names.manager(contract.driver);
    if (!manager.ok) return manager;
    const before = await this.names.ask(name, contract);
    if (before.kind === 'unknown') return unreachable(contract.driver, before.because);
    if (before.kind === 'seen') return refused(refusal('manager-name-taken', `${contract.driver} knows ${name}.`));
    this.#starting.add(name);
    try {
      const begun = await begin();
      if (!begun.ok) return begun;
      const { target, activation, bootId } = ticket;
      await this.names.add({ name, contract, target, activation, bootId });
      const started = await manager.value.start(start);
      const taken = started.ok ? await this.#take(one, started.value, start.request.command.argv[0]) : started;
      if (taken.ok) return taken;
      // Its exit is noted first.
      await this.names.ask(name, contract);
      await this.names.remove(name, contract);
      return taken;
    } finally {
      this.#starting.delete(name);
    }
  }

  async #take(one: Managed, started: ManagedProcess, program: string): Promise<Outcome<ProcessIdentity>> {
    const identity = await this.#identify(one, started);
    if (identity.kind === 'unknown') return notStartable(program, identity.because);
    if (identity.kind === 'absent') {
      const exit = await this.exit(one.name, one.contract);
      const how = exit === null ? '' : `, with ${exit.signal ?? `code ${exit.code}`}`;
      return notStartable(program, `it ended at once${how}`);
    }
    if (identity.value.controlGroup === null) {
      return refused(refusal('manager-shares-group', `${started.unit} has no control group of its own.`));
    }
    await recordProcess(one.files, identity.value);
    return ok(identity.value);
  }

  /** The manager names the pid before and after it is read, so it was not recycled in between. */
  async #identify(one: Managed, named: ManagedProcess): Promise<Evidence<ProcessIdentity>> {
    const { name, contract } = one;
    const identity = await identifyManaged(named, one, this.#context);
    if (identity.kind !== 'seen') return identity;
    const state = await this.names.ask(name, contract);
    if (state.kind !== 'seen') return state;
    const { value } = state;
    return value.kind === 'running' && value.pid === named.pid && value.run === named.run ? identity : absent;
  }

  /** `absent` when nobody of it runs and its manager will start nobody. */
  async find(one: Managed): Promise<Evidence<FoundProcess>> {
    const { name, contract, files, ticket } = one;
    if (this.#starting.has(name)) return unknown(`${contract.driver} is starting it`);
    if (ticket.bootId !== this.#context.from.bootId) return absent;
    const identity = readProcess(files);
    if (identity === null || identity === 'damaged') return this.#turns.take(name, () => this.#findUnrecorded(one));
    const alive = vital(identity, this.#context.from);
    if (alive.kind !== 'absent') return alive.kind === 'seen' ? seen({ identity, main: 'alive' }) : alive;
    const directory = this.#directory(identity);
    const living = directory === null ? NO_HIERARCHY : populated(directory);
    if (living.kind !== 'absent') return living.kind === 'seen' ? seen({ identity, main: 'ended' }) : living;
    if (this.names.read(name) === null) return absent;
    // Somebody may have started it again by hand. That run is never the activation's, and it has to end like one.
    const state = await this.names.ask(name, contract);
    if (state.kind !== 'seen') return state;
    const { value } = state;
    const isOver = value.kind === 'ended' || (value.kind === 'running' && value.pid === identity.pid);
    return isOver ? absent : seen({ identity, main: 'ended' });
  }

  /** A start that was cut off is taken over if it runs. Else it is withdrawn, so that it cannot begin later (I1). */
  async #findUnrecorded(one: Managed): Promise<Evidence<FoundProcess>> {
    const { name, contract } = one;
    if (this.names.read(name) === null) return absent;
    const state = await this.names.ask(name, contract);
    if (state.kind === 'unknown') return state;
    if (state.kind === 'seen' && state.value.kind === 'running') {
      const identity = await this.#identify(one, state.value);
      if (identity.kind === 'unknown') return identity;
      if (identity.kind === 'seen' && identity.value.controlGroup !== null) {
        await recordProcess(one.files, identity.value);
        return seen({ identity: identity.value, main: 'alive' });
      }
    }
    const removed = await this.names.remove(name, contract);
    return removed.ok ? absent : unknown(removed.refusal.reason);
  }

  /**
   * Ends the group, and makes the manager forget the name: from then on nobody can start it again by hand. Without an
   * identity, `find` has called it absent.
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
    // Where the daemon may not signal the processes, the manager ends them.
    const waitMs = isDeaf(identity.pid, directory) ? 0 : graceMs;
    const stopped = await stopGroup(directory, waitMs, this.#context).catch(() => null);
    await beforeRemoval?.();
    const removed = await this.#remove(name);
    if (removed.kind !== 'gone') return removed;
    const left = await whenEmpty(directory, killMs, timers);
    if (left.kind === 'absent') return stopped?.kind === 'gone' ? stopped : { ...GONE, forced: true };
    return left.kind === 'unknown' ? left : outlives(name);
  }

  async #remove(name: string): Promise<StopAnswer> {
    const contract = this.names.read(name)?.contract;
    if (contract === undefined) return GONE;
    const { from } = this.#context;
    const state = await this.names.ask(name, contract);
    // A run that somebody started by hand may stand in another group.
    const run =
      state.kind === 'seen' && state.value.kind === 'running' ? identify(state.value.pid, null, from) : absent;
    const removed = await this.names.remove(name, contract);
    if (!removed.ok) return { kind: 'unknown', because: removed.refusal.reason };
    return run.kind === 'seen' && vital(run.value, from).kind !== 'absent' ? outlives(name) : GONE;
  }

  /** How a process that has ended did so, as far as its manager knows. */
  async exit(name: string, contract: ManagerContract): Promise<Exit | null> {
    const looks = name.includes('.') ? TASK_EXIT_LOOKS : EXIT_LOOKS;
    for (let left = looks; left > 0 && this.names.exit(name) === null; left -= 1) {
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
