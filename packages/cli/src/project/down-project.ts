// After `docker compose down`, a project has its data but no containers. A take-over needs those, because only they
// tell what Compose mounts.
import { basename, dirname, join, relative } from 'node:path';
import type { FoundProjectFiles, ProjectVariables } from '@idunn/init';
import { shellLine } from '@idunn/install/shell';
import type { ProjectOptions } from './options.ts';
import type { Interview } from './values.ts';

export interface FolderProject {
  /** What Compose calls the project in the user's folder, unless its file has a `name`. */
  readonly name: string;
  /** The arguments that make Compose read its files. `null` if the folder is not on the project's machine. */
  readonly fileFlags: readonly string[] | null;
}

export function folderProject(
  { context: { environment, server }, clone }: Interview,
  { project, dotEnv }: { readonly project: FoundProjectFiles; readonly dotEnv: ProjectVariables | null },
  { machine }: ProjectOptions,
): FolderProject {
  const files = project.files.map((file) => join(clone?.top ?? '', file));
  const given = environment.variable('COMPOSE_PROJECT_NAME') ?? dotEnv?.get('COMPOSE_PROJECT_NAME');
  const name = (given || basename(dirname(files[0] ?? ''))).toLowerCase().replaceAll(/^[^a-z0-9]+|[^\w-]/g, '');
  const isOnServer = server === undefined && machine === undefined && files.length > 0;
  return {
    name,
    fileFlags: isOnServer ? files.flatMap((file) => ['-f', relative(environment.directory, file)]) : null,
  };
}

/** The steps that take over a project without containers, as the end of a sentence. `takeOver` is Idunn's command. */
export function toTakeOverDown({ name, fileFlags }: FolderProject, takeOver: string): string {
  const create = shellLine(['docker', 'compose', '-p', name, ...(fileFlags ?? []), 'create']);
  return fileFlags === null
    ? `run ${create} in its directory on the server, and then: ${takeOver}`
    : `run: ${create} && ${takeOver}`;
}
