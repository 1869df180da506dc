import { join } from 'node:path';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { legacyGroups } from '../../../system/linux/limits.ts';
import { findBubblewrap, pathOf } from '../../../system/sandbox/find.ts';
import type { RunsAs } from '../../../system/user/words.ts';
import { prepareStart } from '../../activations/driver.ts';
import { logPathIn } from '../../activations/log-names.ts';
import type { ExecOrders } from '../../supervisor/executing.ts';
import type { Joining } from '../../supervisor/joining.ts';
import type { StartRequest } from '../../supervisor/port.ts';
import { statusOf } from '../find.ts';
import { JOINED } from '../join/joined-files.ts';
import type { ProcessDriverOptions } from '../options.ts';
import { processFiles } from '../process-files.ts';
import { groupOf, legacyName, type ProcessHost, prepareGroups } from '../start.ts';
import { readProcess, readTicket, type Ticket } from '../ticket.ts';
import { viewWords } from '../writable/mounts.ts';
import { prepareView } from '../writable/view.ts';
import { commandWords } from './command.ts';
import { type KeeperOrders, startKeeper } from './keeping.ts';
import { readOnlyWords, type SpawnedCommand, spawnReadOnly, statePaths } from './read-only.ts';
import { type OpenedStreams, openPipes } from './streams.ts';
import { openTerminal } from './terminal.ts';

export interface ExecContext {
  readonly options: ProcessDriverOptions;
  readonly machine: ProcessHost;
  readonly joins: Pick<Joining, 'startJoined' | 'joined'>;
  readonly isStopping: (activation: string) => boolean;
}

export type StartedExec = SpawnedCommand & { readonly streams: OpenedStreams };

/** Every group that a command may stand in: its own, or the one below the activation that it joined. */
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

/** Only a job ends before the lease moves, so only that is offered for writing (I1). */
function insteadOfExec({ target, manager, runs }: Ticket, process: ReturnType<typeof readProcess>): string {
  const write =
    manager?.driver === 'systemd'
      ? `To write its state, declare a [[job]] and run idunn job run ${target} JOB.`
      : `To write its state, run idunn down ${target} first.`;
  if (process === null || process === 'damaged') return write;
  const user = runs === undefined ? '' : ` --setuid ${runs.uid} --setgid ${runs.gid}`;
  const shell = `sudo nsenter --target ${process.pid} --mount --root --wd${user} sh`;
  return `${write} To look at its files, without lease or limits: ${shell}`;
}

/** Starts a command under its keeper. `undo` collects what has to be undone afterwards, however it went. */
export async function startCommand(
  request: ExecOrders,
  context: ExecContext,
  undo: (() => unknown)[],
): Promise<Outcome<StartedExec>> {
  const { options, machine } = context;
  const { run, target, state, withLease, terminal } = request;
  const { activation } = request.activation;
  const files = processFiles(options.roots.runtime, activation);
  const main = readTicket(files);
  const notServing = refused(refusal('exec-not-serving', `The admitted process of ${target} does not run.`));
  if (main === null || main === 'damaged' || statusOf(main, files, machine.from) !== 'running') return notServing;
  if (main.manager !== undefined) {
    const reason = `${target} runs under the driver "${main.manager.driver}", and a command would run outside it.`;
    return refused(refusal('join-unsupported', reason, { remedy: insteadOfExec(main, readProcess(files)) }));
  }
  const runs = main.runs ?? null;
  const log = logPathIn(options.roots.logs, target, activation);
  const prepared = await prepareStart(options, { ...request, requestId: run, start: 'overlapping' }, log);
  if (!prepared.ok) return prepared;
  const words = commandWords(request, prepared.value.command);
  if (!words.ok) return words;
  const confined = withLease ? ok(null) : await confine(request, context, files.directory, runs);
  if (!confined.ok) return confined;

  const sqlite = (withLease ? [] : (state?.stores ?? [])).filter(({ kind }) => kind === 'sqlite');
  const databases = sqlite.map(({ path }) => join(state?.root ?? '', path));
  const keeper = await startKeeper({ groups: groupsOf(context, run, activation), databases, runs });
  if (!keeper.ok) return keeper;
  undo.push(keeper.value);
  if (context.isStopping(activation)) return notServing;
  const streams = (terminal === null ? null : openTerminal(terminal, runs, options.timers)) ?? openPipes(runs);
  undo.push(() => streams.close());
  const started =
    confined.value === null
      ? await joinTree({ ...prepared.value, command: words.value }, context, streams)
      : await spawnReadOnly(words.value, confined.value, streams);
  return started.ok ? ok({ ...started.value, streams }) : started;
}

/** It gets the program's limits for itself, so that it cannot use up the program's (I7). */
async function confine(request: ExecOrders, context: ExecContext, directory: string, runs: RunsAs | null) {
  const { run, launch, state } = request;
  const { options, machine } = context;
  const bubblewrap = pathOf(options.bubblewrap === undefined ? findBubblewrap : options.bubblewrap);
  const view = await prepareView(request, runs, options);
  if (!view.ok) return view;
  const sandbox = await readOnlyWords(bubblewrap, [...statePaths(state), directory], runs, viewWords(view.value));
  if (!sandbox.ok) return sandbox;
  const limits = prepareGroups(launch, run, machine, groupOf(machine, run), options.fleet);
  return limits.ok ? ok({ sandbox: sandbox.value, limits: limits.value, runs }) : limits;
}

async function joinTree(
  request: StartRequest,
  context: ExecContext,
  { stdio }: OpenedStreams,
): Promise<Outcome<SpawnedCommand>> {
  const joined = await context.joins.startJoined({ ...request, name: request.requestId, stdio });
  if (!joined.ok) return joined;
  const { pipes, pid, ended } = joined.value;
  if (pipes === null) throw new TypeError('the id of a command is used once');
  return ok({ pid, pipes, exit: ended, leader: () => pid });
}
