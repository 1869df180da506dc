import { type Outcome, ok } from '@idunn/kernel';
import { withOverlays } from '@idunn/stores';
import { filesToReach, forwardDirectories, ownSocketsOf, withRelays } from '../database-relay/addresses.ts';
import { behindRelay } from '../gate/launcher-birth.ts';
import { executed } from '../launched.ts';
import { packageOf } from '../managed/paths.ts';
import type { ProcessContext } from '../start.ts';
import { prepareView } from '../writable/view.ts';
import { releaseFiles } from './release-files.ts';
import { runAsChild } from './runner.ts';
import { type TaskSandbox, withTaskSandbox } from './sandbox.ts';
import type { RunTask, Task } from './task.ts';

interface Confinement {
  /** `null` if the machine has no usable bubblewrap. Only the task's user and limits then confine it. */
  readonly bubblewrap: string | null;
  /** The directory that the task sees as /tmp. */
  readonly temporary: string;
}

/** Prepares a task as a child of the daemon, in a control group named after its run. */
export async function inSandbox(
  { request, files, runs, copy, network, hidden, isOnCopy }: Task,
  { bubblewrap, temporary }: Confinement,
  { options, machine }: ProcessContext,
): Promise<Outcome<RunTask>> {
  const { state } = request;
  const writable = await prepareView({ ...request, copy: copy?.path }, runs, options);
  if (!writable.ok) return writable;
  const program = await executed(request.command);
  if (!program.ok) return program;
  const { words } = program.value;
  const release = options.artifactFile(request.release, '', '');

  // The tasks of one run share one file of launcher orders, so each task writes it only when it starts.
  return ok(async (signal) => {
    const relayed = await withRelays(
      request,
      { files, role: 'task', isOffline: bubblewrap !== null && !network },
      options,
    );
    if (!relayed.ok) return relayed;
    const outerCommand = await behindRelay(relayed.value, words, files, runs);
    if (!outerCommand.ok) return outerCommand;
    // If a launcher now runs before the program, the sandbox must also show Node and the launcher's package.
    const relayPaths =
      outerCommand.value === words ? [] : [process.execPath, packageOf(outerCommand.value.entry ?? '')];
    const visiblePaths = [...relayPaths, ...forwardDirectories(relayed.value, files), ...filesToReach(request.login)];
    const run = (sandbox: readonly string[]): ReturnType<RunTask> =>
      runAsChild({ request, files, runs, words: outerCommand.value, sandbox }, { options, machine }, signal);
    if (bubblewrap === null) return withOverlays({ copy }, 'nothing', run);

    const isPreview = request.launch.isolated !== undefined;
    const needed = releaseFiles(request.launch, release, [...visiblePaths, files.directory]);
    // A script's first line can name any file, so a preview gets only the binding's interpreters.
    const interpreter = isPreview || words.argv[0].startsWith(release) ? [] : [words.argv[0]];
    const write = { [state.root]: copy?.path ?? state.root };
    const task: TaskSandbox = {
      reach: isPreview ? 'preview' : isOnCopy ? 'copy' : 'live',
      hasNetwork: network,
      files: { ...needed, programs: [...needed.programs, ...interpreter], hidden, write, temporary },
      view: { writable: writable.value, release },
      ownSockets: ownSocketsOf(relayed.value),
      copy,
      cwd: words.cwd,
    };
    return withTaskSandbox(bubblewrap, task, run);
  });
}
