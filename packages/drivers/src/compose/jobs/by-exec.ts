// Runs a job in a service's running container. Docker cannot signal such a command, so the daemon does.

import { type Outcome, ok } from '@idunn/kernel';
import { z } from 'zod';
import { findJson, readJson } from '../../runtime/containers/http.ts';
import { exitOf } from '../../runtime/containers/manager.ts';
import type { ComposeContext } from '../context.ts';
import { execState, hasStopped, KILLED, pollState } from '../watch/exec.ts';
import { type ExecProcesses, findLeftovers, killLeftovers, signalProcess } from '../watch/exec-leftovers.ts';
import { attachTo, outputsOf } from '../watch/exec-streams.ts';
import { LineDecoder } from '../watch/log-lines.ts';
import { JobLog } from './output.ts';
import { answerOf, type RunProcesses, UNSEEN } from './run.ts';
import type { JobTicket } from './ticket.ts';

/** This variable carries the attempt's id. Even a process that leaves the command's session inherits it. */
const RUN_VARIABLE = 'IDUNN_JOB_RUN';

const NOT_STARTED =
  'The command did not start. If the image has no shell, give a program and its arguments in place of a shell line.';

type Exec = NonNullable<JobTicket['exec']>;

/** Has Docker prepare the command. Nothing runs yet, so the ticket can name it first (I6). */
export async function createExec(
  context: ComposeContext,
  { job, attempt }: JobTicket,
  container: string,
  argv: readonly string[],
): Promise<Outcome<Exec>> {
  const Env = [`IDUNN_JOB=${job}`, `${RUN_VARIABLE}=${attempt}`];
  const body = { Cmd: argv, Env, AttachStdout: true, AttachStderr: true };
  const request = { method: 'POST', path: `/containers/${container}/exec`, body } as const;
  const created = await readJson(context.engine, request, z.object({ Id: z.string() }));
  return created.ok ? ok({ id: created.value.Id, container }) : created;
}

export async function startExec(
  context: ComposeContext,
  ticket: JobTicket,
  exec: Exec,
  closed: AbortSignal,
): Promise<Outcome<RunProcesses>> {
  const attached = await attachTo(context.engine.socket, exec.id, false);
  if (!attached.ok) return attached;
  const [socket, log] = [attached.value, new JobLog(context, ticket)];
  const detach = (): void => void socket.destroy();
  closed.addEventListener('abort', detach);
  const { stdout, stderr } = outputsOf(socket, false);
  const copies = [stdout, stderr].flatMap((stream) =>
    stream ? [log.copy(stream, new LineDecoder(false, false))] : [],
  );
  const output = Promise.allSettled(copies).then(() => closed.removeEventListener('abort', detach));
  // Docker answers before it starts the command.
  const state = await pollState(context, exec.id, ({ Pid, ExitCode }) => Pid > 0 || ExitCode !== null);
  if (state?.Pid === 0) void output.then(() => log.note(NOT_STARTED));
  return ok(execProcesses(context, ticket, exec, { output, isAttached: () => socket.readable }));
}

/** Takes over a command that an earlier daemon started. Docker lets nobody attach to it again. */
export function adoptExec(context: ComposeContext, ticket: JobTicket, exec: Exec): RunProcesses {
  new JobLog(context, ticket).note('Idunn lost its connection to this run. Docker keeps none of its further output.');
  return execProcesses(context, ticket, exec, { output: Promise.resolve(), isAttached: () => false });
}

function execProcesses(
  context: ComposeContext,
  { attempt }: JobTicket,
  { id, container }: Exec,
  { output, isAttached }: { readonly output: Promise<unknown>; readonly isAttached: () => boolean },
): RunProcesses {
  /** `null` if Docker has forgotten the command. It does some minutes after the end, and at its own restart. */
  const read = async () =>
    answerOf(await findJson(context.engine, { method: 'GET', path: `/exec/${id}/json` }, execState));
  const found = new Map<number, string>();

  async function processes(): Promise<ExecProcesses> {
    const state = await read();
    const session = state?.Pid ? { session: state.Pid, isLeaderGone: !state.Running } : { session: null };
    return { variable: RUN_VARIABLE, run: attempt, container, found, ...session };
  }

  return {
    output,
    async end() {
      const state = await read();
      if (state === null) return UNSEEN;
      if (state.Running) return null;
      if (state.ExitCode === null) return isAttached() ? null : UNSEEN;
      const isCutOff = KILLED.has(state.ExitCode) && (await hasStopped(context, container));
      return { exit: exitOf(state.ExitCode), isCutOff };
    },
    async interrupt() {
      for (const pid of await findLeftovers(await processes())) signalProcess(pid, 'SIGTERM');
    },
    hasLeftovers: async () => (await findLeftovers(await processes())).length > 0,
    kill: async () => killLeftovers(await processes()),
    remove: async () => {},
  };
}
