import { findPackageJSON } from 'node:module';
import { basename, dirname } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { ManagerContract, StateContract } from '@idunn/config';
import { toolsDirectory } from '@idunn/release';
import { speaksForItself } from '../../activations/activation-directory.ts';
import type { LaunchWords } from '../../activations/launch-command.ts';
import type { WorkloadDriverOptions } from '../../activations/options.ts';
import type { ManagedStart, ProcessManager } from '../../supervisor/manager.ts';
import type { StartRequest } from '../../supervisor/start-request.ts';
import { forwardDirectories } from '../database-relay/addresses.ts';
import { statePaths } from '../exec/state-paths.ts';
import type { ProcessFiles } from '../process-files.ts';

type Paths = ManagedStart<ManagerContract>['paths'];

export const packageOf = (file: string): string => dirname(findPackageJSON(pathToFileURL(file)) ?? file);

/** The argv that starts one of Idunn's own Node programs under a process manager, and the paths that it reads. */
export function ownProgram(
  [node, ...args]: LaunchWords['argv'],
  { images }: Pick<ProcessManager, 'images'>,
): { readonly argv: LaunchWords['argv']; readonly read: readonly string[] } {
  const directory = packageOf(args.at(-1) ?? '');
  // An installed package has bundled programs. In a checkout they import other packages, so they need its whole tree.
  const root = basename(dirname(directory)) === 'packages' ? dirname(dirname(directory)) : directory;
  return images
    ? { argv: [...images.inside.node, ...args], read: [root] }
    : { argv: [node, ...args], read: [root, node] };
}

/**
 * The paths that a process needs besides the system's. They never include Idunn's private files, other activations or
 * other releases.
 */
export function pathsOf(
  request: StartRequest,
  { argv, becomes }: LaunchWords,
  launcher: LaunchWords | null,
  files: ProcessFiles,
  options: Pick<WorkloadDriverOptions, 'artifactFile' | 'observerEndpoint'>,
): Paths {
  const release = options.artifactFile(request.release, '', '');
  // The process gets the whole directory of the observer's socket, because each observer makes a new socket.
  const observer = speaksForItself(files) ? options.observerEndpoint(request.target) : null;
  const programs = [argv[0], request.command.argv[0], becomes?.program, launcher?.argv[0]];
  const tools = toolsDirectory(dirname(release));
  const outside = [
    ...(request.command.environment['PATH']?.startsWith(`${tools}/`) ? [tools] : []),
    ...(request.launch.program.kind === 'image' ? [] : programs.filter((path) => path !== undefined)),
    ...(request.compiled ?? []),
    ...(observer === null ? [] : [dirname(observer.socket)]),
    ...forwardDirectories(request, files),
    ...(launcher?.entry ? [packageOf(launcher.entry)] : []),
  ].filter((path) => !path.startsWith(`${release}/`));
  return {
    read: [...new Set([release, ...outside])],
    write: [files.directory, ...(request.state === null ? [] : [request.state.root])],
  };
}

export const withoutWrites = ({ read, write }: Paths, state: StateContract | null): Paths => ({
  read: [...new Set([...read, ...write, ...statePaths(state)])],
  write: [],
});
