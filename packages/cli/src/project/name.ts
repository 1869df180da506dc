// Derives a service's name from a directory that has no recipe.
import { basename, join } from 'node:path';
import { besideProject, nameOfFolder, projectChoices } from '@idunn/init';
import type { ProjectClone } from '../edge/project-clone.ts';

/** The name for a first `up`: that of the folder with the project's files. `null` if the clone has none. */
export async function nameAfterFolder(clone: ProjectClone): Promise<string | null> {
  const paths = [...(await clone.committed()), ...(await clone.uncommitted())];
  const { choices, hasDefault } = projectChoices(paths, clone.prefix);
  const [first] = choices;
  if (first === undefined) return null;
  return nameOfFolder(basename(join(clone.top, hasDefault ? besideProject(first, '.') : '.'))) || null;
}
