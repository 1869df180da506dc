import { type Outcome, ok } from '@idunn/kernel';
import { withOverlays } from '../../../state/trial/overlays.ts';
import { filesToReach, forwardDirectories, withRelays } from '../database-relay/addresses.ts';
import { behindRelay } from '../gate/launcher-birth.ts';
import { sandboxOf } from '../isolation/views.ts';
import { executed } from '../launched.ts';
import { packageOf } from '../managed/paths.ts';
import type { ProcessContext } from '../start.ts';
import { prepareView } from '../writable/view.ts';
import { runAsChild } from './runner.ts';
import type { RunTask, Task } from './task.ts';

export interface Sandbox {
  /** `null`: the machine has none, and only the task's user and limits confine it. */
  readonly bubblewrap: string | null;
  /** The directory that the task sees as /tmp. */
  readonly temporary: string;
}

/** Prepares a task as a child of the daemon, in a control group named after its run. */
export async function inSandbox(
  { request, files, runs, copy, network, hidden, sockets }: Task,
  { bubblewrap, temporary }: Sandbox,
  { options, machine }: ProcessContext,
): Promise<Outcome<RunTask>> {
  const { state } = request;
  const writable = await prepareView({ ...request, copy: copy?.path }, runs, options);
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
    state: { source: copy?.path ?? state.root, root: state.root },
    interpreter: words.argv[0].startsWith(release) ? null : words.argv[0],
    hidden,
    sockets,
    network,
  };
  // The tasks of one run share the launcher's orders, so each writes them only when its turn has come.
  return ok(async (signal) => {
    const relayed = await withRelays(
      request,
      { files, role: 'task', isOffline: bubblewrap !== null && !network },
      options,
    );
    if (!relayed.ok) return relayed;
    const first = await behindRelay(relayed.value, words, files, runs);
    if (!first.ok) return first;
    const relay = first.value === words ? [] : [process.execPath, packageOf(first.value.entry ?? '')];
    const shown = [...relay, ...forwardDirectories(relayed.value, files), ...filesToReach(request.login)];
    const sandbox = bubblewrap === null ? [] : await sandboxOf(bubblewrap, request.launch, { ...view, shown }, options);
    const order = { request, files, runs, words: first.value };
    return withOverlays(copy, bubblewrap === null ? 'nothing' : 'sandbox', (enter) =>
      runAsChild({ ...order, sandbox: [...enter, ...sandbox] }, { options, machine }, signal),
    );
  });
}
