// What a preview's programs see. No path follows from a command, because a script's first line can name any file.
import { realpathSync } from 'node:fs';
import { dirname } from 'node:path';
import { type Outcome, refusal, refused } from '@idunn/kernel';
import { hostInterpreters, type LaunchContract, toolsDirectory } from '@idunn/release';
import { namesOf, offlineSandbox, ownFilesWords } from '../../../system/sandbox/own-files.ts';
import type { RunsAs } from '../../../system/user/setpriv.ts';
import { speaksForItself } from '../../activations/activation-directory.ts';
import type { StartRequest } from '../../supervisor/start-request.ts';
import { forwardDirectories } from '../database-relay/addresses.ts';
import { LAUNCHER } from '../gate/launcher-birth.ts';
import { ownProgram, packageOf } from '../managed/paths.ts';
import type { ProcessDriverOptions } from '../options.ts';
import { processFiles } from '../process-files.ts';
import { type MigrationSight, migrationSandbox } from '../tasks/sandbox.ts';
import { readProcess } from '../ticket.ts';
import { viewWords } from '../writable/mounts.ts';
import type { Namespace } from '../writable/namespace.ts';
import { makeTemporary } from '../writable/scratch.ts';
import { prepareView } from '../writable/view.ts';
import { openIsolated } from './namespaces.ts';

type Sight = Pick<MigrationSight, 'release' | 'writable' | 'temporary' | 'shown'>;

async function mountsOf(
  launch: LaunchContract,
  { release, writable, temporary, shown }: Sight,
  write: Readonly<Record<string, string>>,
  { hidden }: ProcessDriverOptions,
): Promise<readonly string[]> {
  const programs = hostInterpreters(launch).map(({ path }) => path);
  const read = [release, toolsDirectory(dirname(release)), ...shown];
  const environment = Object.fromEntries(
    Object.entries(launch.environment).flatMap(([name, value]) => ('literal' in value ? [[name, value.literal]] : [])),
  );
  const mounts = await ownFilesWords({ hidden: hidden?.() ?? [], programs, environment, read, write, temporary });
  return [...mounts, ...namesOf(release).flatMap((name) => viewWords(writable, name))];
}

/** The sandbox of a migration, a rehearsal or a trial. Only that of a preview hides the whole machine. */
export async function sandboxOf(
  bubblewrap: string,
  launch: LaunchContract,
  sight: MigrationSight,
  options: ProcessDriverOptions,
): Promise<readonly string[]> {
  if (launch.isolated === undefined) return migrationSandbox(bubblewrap, sight);
  const { state, activationDirectory, ownDirectory, trial } = sight;
  const shared = ownDirectory === undefined ? [] : [activationDirectory, ownDirectory];
  const write = {
    ...Object.fromEntries(shared.map((path) => [path, path])),
    [state.root]: state.source,
    ...trial?.binds,
  };
  const mounts = await mountsOf(launch, { ...sight, shown: [...sight.shown, activationDirectory] }, write, options);
  return offlineSandbox(bubblewrap, [...(trial ? ['--bind', trial.root, '/'] : []), ...mounts], sight.cwd);
}

/** The namespaces of a service, or of a process `beside` it. All processes of an activation share their /tmp. */
export async function isolatedNamespace(
  request: StartRequest,
  runs: RunsAs | null,
  options: ProcessDriverOptions,
  beside?: number,
): Promise<Outcome<Namespace>> {
  const view = await prepareView(request, runs, options);
  if (!view.ok) return view;
  const { activation } = request.activation;
  const files = processFiles(options.roots.runtime, activation);
  const observer = speaksForItself(files) ? options.observerEndpoint(request.target) : null;
  const sight = {
    release: options.artifactFile(request.release, '', ''),
    writable: view.value,
    temporary: await makeTemporary(options.roots, activation),
    shown: [
      process.execPath,
      packageOf(LAUNCHER),
      ...(options.probeServer ? ownProgram(options.probeServer, {}).read : []),
      ...(request.compiled ?? []),
      ...(observer === null ? [] : [dirname(observer.socket)]),
      ...forwardDirectories(request, files),
    ],
  };
  const own = [files.directory, ...(request.state === null ? [] : [request.state.root])];
  const mounts = await mountsOf(request.launch, sight, Object.fromEntries(own.map((path) => [path, path])), options);
  // Use the real path: under /proc/PID/root, an absolute link would lead out of the namespace.
  const cwd = request.command.cwd.replace(sight.release, () => realpathSync(sight.release));
  return openIsolated({ mounts, cwd, ...(beside !== undefined && { beside }) }, options);
}

/**
 * The namespaces of a worker, job or command. It shares the service's loopback and relay, but never its mounts, which
 * the service could have replaced. The pid may have been reused, so the caller must then check that the service runs.
 */
export async function namespaceBeside(
  request: StartRequest,
  runs: RunsAs | null,
  options: ProcessDriverOptions,
): Promise<Outcome<Namespace>> {
  const main = readProcess(processFiles(options.roots.runtime, request.activation.activation));
  if (main === null || main === 'damaged') return refused(refusal('join-closed', `${request.target} is not running.`));
  return isolatedNamespace(request, runs, options, main.pid);
}
