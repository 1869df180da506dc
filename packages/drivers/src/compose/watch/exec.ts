// Runs `idunn exec` in a container of a project, as `docker compose exec` would. The difference is that processes
// started in a terminal end with that terminal, as they do for any other service.

import { join } from 'node:path';
import { projectOf } from '@idunn/config';
import { isErrno, type Outcome, ok, pause, refusal, refused } from '@idunn/kernel';
import { kernelFile } from '@idunn/system';
import { makeDirectory, placePrivate, readOwnIfThere, unlinkIfThere } from '@idunn/system/files';
import { z } from 'zod';
import { call, findJson, textOf } from '../../runtime/containers/http.ts';
import type { ExecCause, ExecEnd, ExecOrders, RunningExec, WindowSize } from '../../runtime/supervisor/executing.ts';
import { storedNote, websiteContainerOf } from '../activation/notes.ts';
import type { ComposeContext } from '../context.ts';
import { betweenFreezes } from '../data/thaw.ts';
import { inspect } from '../inspected.ts';
import { chooseContainer } from './choose.ts';
import { liveContainers } from './containers.ts';
import { killLeftovers, TERMINAL_VARIABLE } from './exec-leftovers.ts';
import { attachTo, outputsOf } from './exec-streams.ts';

const SHELL = ['sh', '-c', 'command -v bash >/dev/null && exec bash; exec sh'];
/** The time between asking a command to end and killing it. */
const GRACE_MS = 2_000;
/**
 * How a command's state is polled. Docker knows the pid only a moment after the start, and the exit code only a moment
 * after the output ends.
 */
const POLLING = { times: 100, ms: 50 };
/** The exit codes of a command that was stopped with its container. */
export const KILLED: ReadonlySet<number | null> = new Set([137, 143, null]);

export const execState = z.object({
  Running: z.boolean(),
  ExitCode: z.int().nullable(),
  Pid: z.int(),
  ContainerID: z.string(),
});
type ExecState = z.infer<typeof execState>;

/** The file by which a later daemon finds a command. It is kept in memory, so it ends with the command at a reboot. */
const execTicket = (runtime: string, run: string): string => join(runtime, 'project-execs', run);

/** Docker starts no command in a frozen container, and a region freezes a project in each round. */
export const startProjectExec = (context: ComposeContext, orders: ExecOrders): Promise<Outcome<RunningExec>> =>
  betweenFreezes(context, orders.target, () => startExec(context, orders));

async function startExec(context: ComposeContext, orders: ExecOrders): Promise<Outcome<RunningExec>> {
  const { target, command, terminal, run } = orders;
  const containers = await liveContainers(context, target);
  if (!containers.ok) return containers;
  const serving = websiteContainerOf(storedNote(context.directories.runtime, orders.activation.activation));
  const chosen = chooseContainer(target, containers.value, projectOf(orders.launch), orders.container, serving);
  if (!chosen.ok) return chosen;

  const body = {
    Cmd: command.length === 0 ? SHELL : command,
    AttachStdin: true,
    AttachStdout: true,
    AttachStderr: true,
    Tty: terminal !== null,
    ...(terminal && {
      Env: [`TERM=${terminal.type}`, `${TERMINAL_VARIABLE}=${run}`],
      ConsoleSize: [terminal.rows, terminal.columns],
    }),
  };
  const path = `/containers/${chosen.value.Id}/exec`;
  const created = await findJson(context.engine, { method: 'POST', path, body }, z.object({ Id: z.string() }));
  if (!created.ok) return created;
  if (created.value === null)
    return refused(refusal('exec-not-serving', `The container of ${target} was just removed.`));

  const [exec, ticket] = [created.value.Id, execTicket(context.directories.runtime, run)];
  await makeDirectory(join(ticket, '..'));
  await placePrivate(ticket, exec);
  const attached = await attachTo(context.engine.socket, exec, terminal !== null);
  if (!attached.ok) return unlinkIfThere(ticket).then(() => attached);
  const socket = attached.value;
  const { stdout, stderr, done } = outputsOf(socket, terminal !== null);
  const ending = Promise.withResolvers<ExecCause>();
  let cause: ExecCause | null = null;

  function resize({ rows, columns }: WindowSize): void {
    const query = { h: String(rows), w: String(columns) };
    void call(context.engine.socket, { method: 'POST', path: `/exec/${exec}/resize`, query }, textOf);
  }

  async function stop(): Promise<void> {
    // A terminal gets SIGHUP, because an interactive shell ignores SIGTERM.
    await signalExec(context, exec, terminal === null ? 'SIGTERM' : 'SIGHUP');
    await Promise.race([done, pause(context.timers, GRACE_MS)]);
    await signalExec(context, exec, 'SIGKILL');
    socket.destroy();
  }

  const ended = done.then(async (): Promise<ExecEnd> => {
    const state = await pollState(context, exec, ({ Running }) => !Running);
    const exitCode = state?.ExitCode ?? null;
    if (terminal !== null)
      await killLeftovers({
        variable: TERMINAL_VARIABLE,
        run,
        container: chosen.value.Id,
        session: state?.Pid || null,
      });
    if (cause === null && KILLED.has(exitCode) && (await hasStopped(context, chosen.value.Id))) {
      ending.resolve((cause = 'service-stopped'));
    }
    await unlinkIfThere(ticket).catch(() => {});
    return { exitCode, cause };
  });
  // Before version 1.42 of its API, Docker ignores `ConsoleSize`, so the size is set again.
  if (terminal !== null) resize(terminal);
  return ok({
    hasTerminal: terminal !== null,
    stdout,
    stderr,
    write: (bytes) => new Promise((resolve) => void socket.write(bytes, (error) => resolve(!error))),
    // On a terminal, send Ctrl-D instead, because closing the input would make Docker close the output too.
    endInput: () => void (terminal === null ? socket.end() : socket.write('\u0004')),
    resize,
    signal: (name) => void signalExec(context, exec, name),
    end(why) {
      if (cause !== null) return;
      ending.resolve((cause = why));
      void stop();
    },
    ending: ending.promise,
    ended,
  });
}

/** Kills a command that an earlier daemon started. */
export async function clearProjectExec(context: ComposeContext, run: string): Promise<void> {
  const ticket = execTicket(context.directories.runtime, run);
  const exec = readOwnIfThere(ticket);
  if (exec !== null) {
    const state = await pollState(context, exec, () => true);
    await signalExec(context, exec, 'SIGKILL');
    const session = state?.Running && state.Pid > 0 ? state.Pid : null;
    if (state !== null)
      await killLeftovers({ variable: TERMINAL_VARIABLE, run, container: state.ContainerID, session });
  }
  await unlinkIfThere(ticket);
}

/** The exit code of a command whose output has ended, or `null` if Docker does not report it. */
export const exitCodeOf = async (context: ComposeContext, exec: string): Promise<number | null> =>
  (await pollState(context, exec, ({ Running }) => !Running))?.ExitCode ?? null;

/** Polls the command's state until `isWanted` accepts it. Returns `null` if Docker reports no such state in time. */
export async function pollState(context: ComposeContext, exec: string, isWanted: (state: ExecState) => boolean) {
  for (let attemptsLeft = POLLING.times; attemptsLeft > 0; attemptsLeft -= 1) {
    const state = await findJson(context.engine, { method: 'GET', path: `/exec/${exec}/json` }, execState);
    if (!state.ok || state.value === null) return null;
    if (isWanted(state.value)) return state.value;
    await pause(context.timers, POLLING.ms);
  }
  return null;
}

/** Docker cannot signal a command, so the daemon does. The command leads its own process group. */
async function signalExec(context: ComposeContext, exec: string, name: NodeJS.Signals): Promise<void> {
  const state = await pollState(context, exec, ({ Pid, ExitCode }) => Pid > 0 || ExitCode !== null);
  // The pid may belong to another process if the command has just ended, or if Docker has its own pid namespace. So
  // only a process in the container's control group gets the signal.
  if (!state?.Running || !kernelFile(`/proc/${state.Pid}/cgroup`).includes(state.ContainerID)) return;
  for (const pid of [-state.Pid, state.Pid]) {
    try {
      return void process.kill(pid, name);
    } catch (error) {
      if (!isErrno(error, 'ESRCH', 'EPERM')) throw error;
    }
  }
}

/** Docker reports a command's end before that of its container, so this also looks at the container's process. */
export async function hasStopped(context: ComposeContext, id: string): Promise<boolean> {
  const inspected = await inspect(context.engine, id);
  if (!inspected.ok) return false;
  return inspected.value === null || kernelFile(`/proc/${inspected.value.State.Pid}/cmdline`) === '';
}
