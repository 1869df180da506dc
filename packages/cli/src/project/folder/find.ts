// The folder from which a project without a repository takes its files.
import { existsSync } from 'node:fs';
import { dirname, relative, resolve } from 'node:path';
import type { Environment } from '../../edge/environment.ts';
import type { ProjectClone } from '../../edge/project-clone.ts';
import { projectFolder } from '../../edge/project-folder.ts';
import type { ProjectOptions } from '../options.ts';

/** The project's folder is that of the first `--compose` file, as in Compose itself, or else the user's directory. */
export function folderOf(
  { directory }: Pick<Environment, 'directory'>,
  { from = '.', compose = [] }: Pick<ProjectOptions, 'from' | 'compose'>,
): ProjectClone {
  const files = compose.map((file) => resolve(directory, file));
  const top = files[0] === undefined ? resolve(directory, from) : dirname(files[0]);
  const inside = files.filter((file) => existsSync(file)).flatMap((file) => pathBelow(top, file) ?? []);
  return projectFolder(top, inside);
}

/** The file's path relative to `top`, with forward slashes. `null` if the file is outside `top`. */
export function pathBelow(top: string, file: string): string | null {
  const path = relative(top, file).replaceAll('\\', '/');
  return /^(?:\.\.(?:\/|$)|\w:\/)/.test(path) ? null : path;
}
