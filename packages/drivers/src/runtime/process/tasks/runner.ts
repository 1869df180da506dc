// Starts and ends tasks. A task is a program that runs once, such as a migration. It runs either as a child of the
// daemon or under a manager, which is a container engine or systemd. Its launch contract gives its command and limits.
import { once } from 'node:events';
import { join } from 'node:path';
import type { Exit } from '@idunn/authority';
import type { LaunchContract } from '@idunn/config';
import { type Outcome, ok } from '@idunn/kernel';
import { backgroundWork } from '@idunn/kernel/helper';
import { type ConfinedBy, unmountBelow } from '@idunn/stores';
import { ownStandpoint } from '@idunn/system';
import { type RunsAs, userWords } from '@idunn/system/user/setpriv';
import type { Isolation, ProcessManager } from '../../supervisor/manager.ts';
import { carriersOf } from '../carriers.ts';
import { type Birth, type Child, follow, giveBirth } from '../launch.ts';
import { type LaunchOrder, prepareLaunch } from '../managed/launch.ts';
import type { ProcessDriverOptions } from '../options.ts';
import { descendants, endAll } from '../others.ts';
import { offerOutput, openOutput } from '../output.ts';
import { processFiles } from '../process-files.ts';
import { clearGroups, groupOf, type ProcessContext, prepareGroups } from '../start.ts';
import { stopGroup } from '../stop.ts';
import type { TaskPlace } from './task.ts';

type Context = Pick<ProcessContext, 'options' | 'machine'>;
/** `words` says what to run, `sandbox` is the command that confines it, and `runs` is the user that it runs as. */
type ChildOrder = Required<Pick<Birth, 'words' | 'sandbox'>> & { readonly runs: RunsAs | null };

/** How long to wait for a process to disappear after SIGKILL. */
const KILL_MS = 5_000;
/** How many times to search for a task's processes and kill them before giving up. */
const KILL_ROUNDS = 20;

/** The manager that runs the tasks of a launch; `null` if they run as children of the daemon. */
export async function taskManager(
  { manager }: Pick<LaunchContract, 'manager'>,
  { managers }: ProcessDriverOptions,
): Promise<Outcome<ProcessManager | null>> {
  if (manager === undefined) return ok(null);
  if (managers === undefined) throw new TypeError('this driver was made without managers');
  const opened = await managers.open(manager.driver);
  return opened.ok && opened.value.run === undefined ? ok(null) : opened;
}

/** Names what isolates a task from the rest of the machine. */
export const confinementBy = (manager: ProcessManager | null, sandbox: Outcome<unknown>): ConfinedBy =>
  manager === null ? (sandbox.ok ? 'sandbox' : 'nothing') : 'manager';

/** Starts a task as a child of the daemon. Its resource limits are separate, so it cannot starve the service (I7). */
export async function startAsChild(
  id: string,
  launch: LaunchContract,
  { runs, ...spawnOptions }: ChildOrder & Pick<Birth, 'stdio'>,
  { options, machine }: Context,
): Promise<Outcome<Child & { readonly pid: number }>> {
  const limits = prepareGroups(launch, id, machine, groupOf(machine, id), options.fleet);
  if (!limits.ok) return limits;
  const { groups, wrapper } = limits.value;
  const child = await giveBirth({
    ...spawnOptions,
    groups,
    yields: launch.isolated !== undefined,
    wrapper: [...wrapper, ...userWords(runs)],
  });
  if (!child.ok) return child;
  child.value.ref();
  backgroundWork.getStore()?.addChild(child.value);
  return ok({ pid: child.value.pid, ...follow(child.value) });
}

/** Runs a task as a child of the daemon to its end, with its output in the request's log. `null`: it was aborted. */
export async function runAsChild(
  { request, files, ...order }: ChildOrder & Pick<LaunchOrder, 'request' | 'files'>,
  context: Context,
  signal: AbortSignal,
): Promise<Outcome<Exit | null>> {
  using output = await openOutput(files, request.log, context.options);
  const { activation: id } = request.activation;
  const child = await startAsChild(id, request.launch, { ...order, stdio: output.stdio }, context);
  if (!child.ok) return child;
  return ok(signal.aborted ? null : await Promise.race([child.value.exit, once(signal, 'abort').then(() => null)]));
}

/** Runs a program to its end in a container or unit that is named after the run. `null`: it was aborted. */
export async function runUnderManager(
  manager: ProcessManager,
  order: LaunchOrder & { readonly isolation: Isolation },
  options: ProcessDriverOptions,
  signal: AbortSignal,
): Promise<Outcome<Exit | null>> {
  const { launch, activation, log } = order.request;
  if (launch.manager === undefined || manager.run === undefined) throw new TypeError('this manager runs no tasks');
  const prepared = await prepareLaunch(manager, order, { options });
  if (!prepared.ok) return prepared;
  const offered = await offerOutput(order.files, log, options);
  if (!offered.ok) return offered;
  const start = { ...prepared.value.start, name: activation.activation, contract: launch.manager };
  // The manager's processes are not the daemon's children, so they are found by the task's id in their environment.
  const findPids = async () =>
    (await carriersOf(activation.activation, ownStandpoint(options.clock.bootId))).map(({ pid }) => pid);
  backgroundWork.getStore()?.addProcesses(findPids);
  const exit = await manager.run(start, signal);
  return signal.aborted ? ok(null) : exit;
}

/** Ends every process of a task, and checks that in /proc. Returns `null` on success, or else the reason. */
export async function endTask(id: string, place: TaskPlace, { options, machine }: Context): Promise<string | null> {
  const { from, hierarchies } = machine;
  const context = { from, timers: options.timers, killMs: options.killMs ?? KILL_MS };
  if ('manager' in place) {
    const manager = await taskManager(place, options);
    const removed = manager.ok ? await manager.value?.remove(id, place.manager) : manager;
    if (removed?.ok === false) return removed.refusal.reason.replace(/\.$/, '');
  } else if (place.group !== null) {
    // The unified hierarchy is that of cgroup v2.
    const unified = hierarchies.find(({ name }) => name === 'unified');
    if (unified === undefined) return 'the control group hierarchy is not mounted any more';
    const stopped = await stopGroup(join(unified.mount, place.group), 0, context);
    if (stopped.kind === 'unknown') return stopped.because;
  }
  // Search again after each kill: a process outside a control group may have forked meanwhile.
  for (let round = 1; ; round += 1) {
    const found = (await carriersOf(id, from)).flatMap((one) => [one, ...descendants(one, from)]);
    const { ended, left } = await endAll(found, context);
    if (left.length > 0) return `process ${left.map(({ pid }) => pid).join(', ')} outlives SIGKILL`;
    if (ended.length === 0) break;
    if (round === KILL_ROUNDS) return 'its processes keep forking';
  }
  if ('group' in place) clearGroups(id, machine, place.group, options.fleet);
  else unmountBelow(processFiles(options.roots.runtime, id).own);
  return null;
}
