import type { Exit } from '@idunn/authority';
import { type Outcome, ok } from '@idunn/kernel';
import { userWords } from '../../../system/user/words.ts';
import { ALIVE_DESCRIPTOR, giveBirth } from '../launch.ts';
import { executed } from '../launched.ts';
import { openOutput } from '../output.ts';
import { groupOf, type ProcessContext, prepareGroups } from '../start.ts';
import { prepareView } from '../writable/view.ts';
import { migrationSandbox } from './sandbox.ts';
import type { RunTask, Task } from './task.ts';

export interface Sandbox {
  /** `null`: the machine has none, and only the task's user and limits confine it. */
  readonly bubblewrap: string | null;
  /** The directory that the task sees as /tmp. */
  readonly temporary: string;
}

/** Prepares a task as a child of the daemon, in a control group named after its run. */
export async function inSandbox(
  { request, files, runs, copy, hidden, sockets }: Task,
  { bubblewrap, temporary }: Sandbox,
  { options, machine }: ProcessContext,
): Promise<Outcome<RunTask>> {
  const { launch, state, log } = request;
  const id = request.activation.activation;
  const writable = await prepareView({ ...request, copy: copy ?? undefined }, runs, options);
  if (!writable.ok) return writable;
  const running = await executed(request.command);
  if (!running.ok) return running;
  const { words } = running.value;
  const release = options.artifactFile(request.release, '', '');
  const view = {
    temporary,
    activationDirectory: files.directory,
    release,
    writable: writable.value,
    cwd: words.cwd,
    state: { source: copy ?? state.root, root: state.root },
    interpreter: words.argv[0].startsWith(release) ? null : words.argv[0],
    hidden,
    sockets,
  };
  const confined = [...(bubblewrap === null ? [] : migrationSandbox(bubblewrap, view)), ...userWords(runs)];
  return ok(async (signal) => {
    const limited = prepareGroups(launch, id, machine, groupOf(machine, id), options.fleet);
    if (!limited.ok) return limited;
    const { groups } = limited.value;
    const wrapper = [...limited.value.wrapper, ...confined];
    using output = await openOutput(files, log, options);
    const child = await giveBirth({ words, files, stdio: output.stdio, groups, wrapper, aliveAt: ALIVE_DESCRIPTOR });
    if (!child.ok) return child;
    const { promise, resolve } = Promise.withResolvers<Exit | null>();
    child.value.ref();
    child.value.once('exit', (code, name) => resolve({ code, signal: name }));
    signal.addEventListener('abort', () => resolve(null));
    if (signal.aborted) resolve(null);
    return ok(await promise);
  });
}
