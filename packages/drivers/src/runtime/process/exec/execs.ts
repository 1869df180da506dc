import { constants } from 'node:os';
import { isErrno, type Outcome, ok } from '@idunn/kernel';
import { identify, vital } from '@idunn/system';
import type { ExecCause, ExecEnd, ExecOrders, Executing, RunningExec } from '../../supervisor/executing.ts';
import type { ExecContext, StartedExec } from './start-exec.ts';

/** The grace period of a command that may write. It is short, because a handover may be waiting. */
const GRACE_MS = 2_000;

/** Loaded on first use, because most daemons never run a command. */
const load = () => Promise.all([import('./start-exec.ts'), import('./start-watchdog.ts')]);

interface Entry {
  readonly request: ExecOrders;
  cause: ExecCause | null;
  /** Whether the command is stopped before the lease moves. */
  isJoined: boolean;
  /** Stops the command. It does nothing until the command has started. */
  end: (cause: ExecCause) => void;
  lives: () => boolean;
}

/** Tracks the running `idunn exec` commands. */
export class Execs implements Executing {
  readonly #context: ExecContext;
  readonly #entries = new Set<Entry>();

  constructor(context: ExecContext) {
    this.#context = context;
  }

  async startExec(request: ExecOrders): Promise<Outcome<RunningExec>> {
    const entry: Entry = { request, cause: null, isJoined: request.withLease, end: () => {}, lives: () => true };
    this.#entries.add(entry);
    const undo: (() => unknown)[] = [];
    const finish = async (): Promise<void> => {
      try {
        await this.#endGroups(request.run, request.activation.activation);
      } finally {
        this.#entries.delete(entry);
        await Promise.allSettled(undo.map(async (step) => step()));
      }
    };
    let started: Outcome<StartedExec> | null = null;
    try {
      const [{ startCommand }] = await load();
      started = await startCommand(request, this.#context, undo);
      return started.ok ? ok(this.#follow(entry, started.value, finish)) : started;
    } finally {
      if (started?.ok !== true) await finish();
    }
  }

  async clearExec(run: string, activation: string): Promise<void> {
    if (!(await this.#endGroups(run, activation))) throw new Error(`processes of ${run} outlive SIGKILL`);
    // Listing the joined processes removes the files of those that have ended. A command under a manager is in none of
    // the groups that were just killed, so it is stopped here.
    const left = (await this.#context.joins.joined(activation)).find(({ name }) => name === run);
    const stopped = await left?.stop(0);
    if (stopped?.kind === 'unknown') throw new Error(`${run} may live on: ${stopped.because}`);
  }

  /** Ends the commands of an activation. A fence concerns only those that have joined it. */
  endOf(activation: string, cause: ExecCause): void {
    const concerned = [...this.#entries].filter(
      ({ request, isJoined }) => request.activation.activation === activation && (isJoined || cause !== 'fenced'),
    );
    for (const entry of concerned) tell(entry, cause);
  }

  #follow(entry: Entry, started: StartedExec, finish: () => Promise<void>): RunningExec {
    const streams = started.streams.attach(started.pipes);
    entry.isJoined = started.isJoined;
    const { from } = this.#context.machine;
    const spawned = identify(started.pid, null, from);
    const lives = (): boolean => spawned.kind === 'seen' && vital(spawned.value, from).kind === 'seen';
    // The command's children die too, with its pid namespace or its control group.
    const kill = (): void => void (lives() && send(started.pid, 'SIGKILL'));
    const signal = (name: NodeJS.Signals): void => {
      if (!lives()) return;
      const leader = started.leader();
      // A process that just started may not lead its group yet.
      if (leader === null || !(send(-leader, name) || send(leader, name))) send(started.pid, name);
    };
    let withdraw = (): void => {};
    const ending = Promise.withResolvers<ExecCause>();
    entry.end = (cause) => {
      ending.resolve(cause);
      if (!entry.request.withLease || entry.request.psql) return kill();
      // An interactive shell ignores SIGTERM, so send SIGHUP. When the whole tree stops, that already sends SIGTERM.
      if (streams.hasTerminal) signal('SIGHUP');
      else if (cause !== 'fenced' && cause !== 'service-stopped') signal('SIGTERM');
      withdraw = this.#context.options.timers.after(GRACE_MS, kill);
    };
    if (entry.cause !== null) entry.end(entry.cause);
    // A command that already exited by itself gets no cause.
    entry.lives = lives;
    const ended = started.exit.then(async (exit): Promise<ExecEnd> => {
      const { cause } = entry;
      withdraw();
      await finish();
      const number = constants.signals[exit?.signal as NodeJS.Signals] as number | undefined;
      return { exitCode: exit?.code ?? (number === undefined ? null : 128 + number), cause };
    });
    return { ...streams, signal, end: (cause) => tell(entry, cause), ending: ending.promise, ended };
  }

  async #endGroups(run: string, activation: string): Promise<boolean> {
    const [{ groupsOf }, { endGroups }] = await load();
    return endGroups(groupsOf(this.#context, run, activation), this.#context.options.timers);
  }
}

/** Only the first cause is recorded. */
function tell(entry: Entry, cause: ExecCause): void {
  if (entry.cause !== null || !entry.lives()) return;
  entry.cause = cause;
  entry.end(cause);
}

function send(pid: number, name: NodeJS.Signals): boolean {
  try {
    return process.kill(pid, name);
  } catch (error) {
    if (isErrno(error, 'ESRCH')) return false;
    throw error;
  }
}
