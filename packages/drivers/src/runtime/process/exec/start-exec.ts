import { join } from 'node:path';
import type { Exit } from '@idunn/authority';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { findBubblewrap, legacyGroups, namesOf, pathOf, WHOLE_MACHINE } from '@idunn/system';
import { makeDirectory } from '@idunn/system/files';
import type { RunsAs } from '@idunn/system/user/setpriv';
import { prepareStart } from '../../activations/driver.ts';
import { logPathIn } from '../../activations/log-names.ts';
import { withHolderLogin, withReaderLogin } from '../../activations/logins.ts';
import { withDynamicUsers } from '../../activations/users.ts';
import type { ExecOrders } from '../../supervisor/executing.ts';
import type { Joining, JoinStart, Pipes } from '../../supervisor/joining.ts';
import type { SeparateUsers, StartRequest } from '../../supervisor/port.ts';
import { statusOf } from '../find.ts';
import { isolatedFiles, servicePid } from '../isolation/views.ts';
import { JOINED, joinedDirectory, joinedFiles } from '../join/joined-files.ts';
import type { ManagedSupervisor } from '../managed/supervisor.ts';
import type { ProcessDriverOptions } from '../options.ts';
import { processFiles } from '../process-files.ts';
import { groupOf, legacyName, type ProcessHost } from '../start.ts';
import { startAsChild } from '../tasks/runner.ts';
import { readProcess, readTicket } from '../ticket.ts';
import { sandboxMounts } from '../writable/mounts.ts';
import { networkOf } from '../writable/namespace.ts';
import { prepareView } from '../writable/view.ts';
import { commandWords, imageCommandWords } from './command.ts';
import { commandIn, readOnlyWords } from './read-only.ts';
import { prepareClient } from './sql-client.ts';
import { type KeeperOrders, startKeeper } from './start-watchdog.ts';
import { statePaths } from './state-paths.ts';
import { type OpenedStreams, openFifos, openPipes } from './streams.ts';
import { openTerminal } from './terminal.ts';

export interface ExecContext extends Pick<SeparateUsers, 'reserveUsers'> {
  readonly options: ProcessDriverOptions;
  readonly machine: ProcessHost;
  readonly joins: Pick<Joining, 'startJoined' | 'joined'>;
  readonly managed: () => Promise<ManagedSupervisor>;
  readonly isStopping: (activation: string) => boolean;
}

interface SpawnedCommand {
  readonly pid: number;
  readonly pipes: Pipes;
  readonly exit: Promise<Exit | null>;
  /** The command's own process, which leads its group; `null` while it is not there. */
  leader(): number | null;
}

export type StartedExec = SpawnedCommand & {
  readonly streams: OpenedStreams;
  /** The command is a joined process, so the lease moves only after it ends. */
  readonly isJoined: boolean;
};

/** The control groups that may contain a command: its own, or the one below the activation that it joined. */
export function groupsOf({ options, machine }: ExecContext, run: string, activation: string): KeeperOrders['groups'] {
  const mount = machine.room?.hierarchy.mount;
  const paths = [groupOf(machine, run), groupOf(machine, join(activation, JOINED, run))];
  return {
    unified: paths.flatMap((path) => (mount === undefined || path === null ? [] : [join(mount, path)])),
    legacy: legacyGroups(machine.hierarchies, legacyName(options.fleet, run)).map(({ hierarchy, path }) =>
      join(hierarchy.mount, path),
    ),
  };
}

/**
 * Starts a command and the process that watches it. `undo` collects cleanup steps that the caller must run in every
 * case.
 */
export async function startCommand(
  request: ExecOrders,
  context: ExecContext,
  undo: (() => unknown)[],
): Promise<Outcome<StartedExec>> {
  const { options, machine } = context;
  const { run, target, state, withLease, terminal } = request;
  const { activation } = request.activation;
  const files = processFiles(options.roots.runtime, activation);
  const ticket = readTicket(files);
  if (request.psql) return startClient(request, (ticket !== 'damaged' && ticket?.runs) || null, context, undo);

  const notServing = refused(refusal('exec-not-serving', `${target} is not running.`));
  if (ticket === null || ticket === 'damaged' || statusOf(ticket, files, machine.from) !== 'running') return notServing;
  const isolated = ticket.manager === undefined ? ok(false) : await (await context.managed()).isolates(ticket.manager);
  if (!isolated.ok) return isolated;
  // A manager that isolates its processes makes the state read-only itself. Otherwise bubblewrap does.
  const isJoined = withLease || isolated.value;
  const runs = ticket.runs ?? null;
  const prepared = await prepareCommand(request, context);
  if (!prepared.ok) return prepared;
  const confined = isJoined ? ok(null) : await confine(prepared.value, context, files.directory, runs, undo);
  if (!confined.ok) return confined;

  const stores = withLease ? [] : (state?.stores ?? []);
  const pathsOf = (wanted: 'sqlite' | 'files'): readonly string[] =>
    stores.filter(({ kind }) => kind === wanted).map(({ path }) => join(state?.root ?? '', path));
  const [databases, directories] = [pathsOf('sqlite'), pathsOf('files')];
  const keeper = await startKeeper({ groups: groupsOf(context, run, activation), databases, directories, runs });
  if (!keeper.ok) return keeper;
  undo.push(keeper.value.dismiss);
  if (context.isStopping(activation) || statusOf(ticket, files, machine.from) !== 'running') return notServing;

  const isManaged = isJoined && ticket.manager !== undefined;
  if (isManaged) await makeDirectory(joinedDirectory(files));
  // Use a terminal if one is wanted and possible. Otherwise use fifos under a manager, or else pipes.
  const terminalSize = isManaged && !isolated.value ? null : terminal;
  const streams =
    (terminalSize && openTerminal(terminalSize, runs, options.timers)) ??
    (isManaged ? await openFifos(join(joinedDirectory(files), run)) : openPipes(runs));
  undo.push(() => streams.close());

  const { stdio, paths } = streams;
  const streamOptions =
    isManaged && paths !== undefined ? { attached: { streams: paths, isReadOnly: !withLease } } : { stdio };
  const started =
    confined.value === null
      ? await joinTree({ ...prepared.value, name: run, ...streamOptions }, context)
      : await startSandboxed(
          run,
          request.launch,
          { words: prepared.value.command, sandbox: confined.value, runs, stdio },
          context,
        );
  if (!started.ok) return started;

  const identity = isManaged ? readProcess(joinedFiles(files, run)) : null;
  const unified = machine.hierarchies.find(({ name }) => name === 'unified');
  if (identity !== 'damaged' && identity?.controlGroup && unified) {
    keeper.value.watch(join(unified.mount, identity.controlGroup));
  }
  return ok({ ...started.value, streams, isJoined });
}

/**
 * Starts a database client. It needs no running service and does not join the activation, because the server ends its
 * session before the lease moves (P1).
 */
async function startClient(
  request: ExecOrders,
  serviceRuns: RunsAs | null,
  context: ExecContext,
  undo: (() => unknown)[],
): Promise<Outcome<StartedExec>> {
  const { run, launch, terminal, withLease } = request;
  const client = await prepareClient(request, serviceRuns, context.options, undo);
  if (!client.ok) return client;
  const { runs } = client.value;
  const streams = (terminal && openTerminal(terminal, runs, context.options.timers)) ?? openPipes(runs);
  undo.push(() => streams.close());
  const started = await startSandboxed(run, launch, { ...client.value, stdio: streams.stdio }, context);
  return started.ok ? ok({ ...started.value, streams, isJoined: withLease }) : started;
}

/** Builds the activation's start request, with the operator's command in place of the service's program. */
async function prepareCommand(request: ExecOrders, context: ExecContext): Promise<Outcome<StartRequest>> {
  const { options } = context;
  const withUsers = await withDynamicUsers(context, request, request.release);
  if (!withUsers.ok) return withUsers;
  const log = logPathIn(options.roots.logs, request.target, request.activation.activation);
  const filled = await prepareStart(options, { ...withUsers.value, requestId: request.run, start: 'overlapping' }, log);
  if (!filled.ok) return filled;
  const prepared = request.withLease
    ? await withHolderLogin(filled.value, options)
    : ok(await withReaderLogin(filled.value, options));
  if (!prepared.ok) return prepared;
  const { launch, command } = prepared.value;
  if (launch.program.kind === 'image') {
    const program = { ...launch.program, entrypoint: [] };
    return ok({ ...prepared.value, launch: { ...launch, program }, command: imageCommandWords(request, command) });
  }
  const words = commandWords(request, command);
  return words.ok ? ok({ ...prepared.value, command: words.value }) : words;
}

async function confine(
  request: StartRequest,
  { options }: ExecContext,
  directory: string,
  runs: RunsAs | null,
  undo: (() => unknown)[],
): Promise<Outcome<readonly string[]>> {
  const bubblewrap = pathOf(options.bubblewrap === undefined ? findBubblewrap : options.bubblewrap);
  if (request.launch.isolated) {
    const files = await isolatedFiles(request, runs, options);
    if (!files.ok) return files;
    const pid = servicePid(request, options);
    const network = pid.ok ? networkOf(pid.value) : pid;
    if (!network.ok) return network;
    undo.push(() => network.value[Symbol.dispose]());
    // The stores' real paths are not mounted, because the service could link a store to any directory.
    const paths = [request.state?.root ?? [], directory].flat().flatMap(namesOf);
    const words = await readOnlyWords(bubblewrap, paths, runs, { ...files.value, namespaces: ['ipc'] });
    return words.ok ? ok([...network.value.words(), ...words.value]) : words;
  }

  const view = await prepareView(request, runs, options);
  if (!view.ok) return view;
  const mounts = [WHOLE_MACHINE, ...sandboxMounts(view.value)];
  return readOnlyWords(bubblewrap, [...statePaths(request.state), directory], runs, { mounts, namespaces: [] });
}

async function startSandboxed(...task: Parameters<typeof startAsChild>): Promise<Outcome<SpawnedCommand>> {
  const child = await startAsChild(...task);
  if (child.ok) return ok({ ...child.value, leader: () => commandIn(child.value.pid) });
  const { code, reason } = child.refusal;
  return code === 'limit-not-enforceable' ? child : refused(refusal('exec-not-started', reason));
}

async function joinTree(request: JoinStart, context: ExecContext): Promise<Outcome<SpawnedCommand>> {
  const joined = await context.joins.startJoined(request);
  if (!joined.ok) return joined;
  const { pid, ended } = joined.value;
  // A command under a manager has fifos instead of pipes.
  const pipes = joined.value.pipes ?? { stdin: null, stdout: null, stderr: null };
  return ok({ pid, pipes, exit: ended, leader: () => pid });
}
