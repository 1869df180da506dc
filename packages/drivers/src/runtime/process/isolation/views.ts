// Decides which files a preview's programs see. No path is derived from a command, because a script's first line can
// name any file.

import { realpathSync } from 'node:fs';
import { dirname } from 'node:path';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { type Mount, namesOf, ownFiles } from '@idunn/system';
import type { RunsAs } from '@idunn/system/user/setpriv';
import { speaksForItself } from '../../activations/activation-directory.ts';
import type { StartRequest } from '../../supervisor/start-request.ts';
import { forwardDirectories } from '../database-relay/addresses.ts';
import { LAUNCHER } from '../gate/launcher-birth.ts';
import { ownProgram, packageOf } from '../managed/paths.ts';
import type { ProcessDriverOptions } from '../options.ts';
import { processFiles } from '../process-files.ts';
import { releaseFiles } from '../tasks/release-files.ts';
import { readProcess } from '../ticket.ts';
import { sandboxMounts } from '../writable/mounts.ts';
import type { Namespace } from '../writable/namespace.ts';
import { makeTemporary } from '../writable/scratch.ts';
import { prepareView } from '../writable/view.ts';
import { openIsolated } from './namespaces.ts';

/** The file system of a service, and of each process beside it. All processes of an activation share their /tmp. */
export async function isolatedFiles(
  request: StartRequest,
  runs: RunsAs | null,
  options: ProcessDriverOptions,
): Promise<Outcome<{ readonly mounts: readonly Mount[]; readonly cwd: string }>> {
  const view = await prepareView(request, runs, options);
  if (!view.ok) return view;
  const { activation } = request.activation;
  const files = processFiles(options.roots.runtime, activation);
  const observer = speaksForItself(files) ? options.observerEndpoint(request.target) : null;
  const release = options.artifactFile(request.release, '', '');
  const readablePaths = [
    process.execPath,
    packageOf(LAUNCHER),
    ...(options.probeServer ? ownProgram(options.probeServer, {}).read : []),
    ...(request.compiled ?? []),
    ...(observer === null ? [] : [dirname(observer.socket)]),
    ...forwardDirectories(request, files),
  ];
  const writablePaths = [files.directory, ...(request.state === null ? [] : [request.state.root])];
  const mounts = await ownFiles({
    ...releaseFiles(request.launch, release, readablePaths),
    hidden: options.hidden?.() ?? [],
    write: Object.fromEntries(writablePaths.map((path) => [path, path])),
    temporary: await makeTemporary(options.roots, activation),
  });
  // Use the real path: under /proc/PID/root, an absolute link would lead out of the namespace.
  const cwd = request.command.cwd.replace(release, () => realpathSync(release));
  return ok({ mounts: [...mounts, ...namesOf(release).flatMap((name) => sandboxMounts(view.value, name))], cwd });
}

/** The namespaces of a service, or of a process `beside` it. */
export async function isolatedNamespace(
  request: StartRequest,
  runs: RunsAs | null,
  options: ProcessDriverOptions,
  beside?: number,
): Promise<Outcome<Namespace>> {
  const files = await isolatedFiles(request, runs, options);
  return files.ok ? openIsolated({ ...files.value, ...(beside !== undefined && { beside }) }, options) : files;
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
  const pid = servicePid(request, options);
  return pid.ok ? isolatedNamespace(request, runs, options, pid.value) : pid;
}

export function servicePid(request: StartRequest, options: ProcessDriverOptions): Outcome<number> {
  const main = readProcess(processFiles(options.roots.runtime, request.activation.activation));
  if (main === null || main === 'damaged') return refused(refusal('join-closed', `${request.target} is not running.`));
  return ok(main.pid);
}
