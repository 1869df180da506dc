// Decides whether a name given to `idunn up` means a new Compose project, this directory's project, or neither.

import { resolve } from 'node:path';
import type { RefusalAnswer } from '@idunn/client';
import type { Context } from '../context.ts';
import type { Environment } from '../edge/environment.ts';
import { type ProjectClone, projectClone } from '../edge/project-clone.ts';
import { servicesOfFolder } from '../edge/project-folder.ts';
import { recipesHere } from '../edge/recipes.ts';
import { folderOf, pathBelow } from './folder/find.ts';
import type { ProjectOptions } from './options.ts';

const MAY_BE_PROJECT = /compose.*\.ya?ml$|^Dockerfile|^\.idunn-service$/;

/** What a name means in the user's directory. */
export type NameMeaning =
  /** No binding has this name, or only an unfinished one does. */
  | { readonly kind: 'new'; readonly clone: ProjectClone; readonly why: RefusalAnswer }
  /** A Compose project that gets its commits from this clone. */
  | { readonly kind: 'own'; readonly clone: ProjectClone }
  | { readonly kind: 'other' };

export async function cloneHere({ directory }: Environment, from = '.') {
  const here = await recipesHere(resolve(directory, from));
  if (here === null) return null;
  const hasRecipe = here.targets.length + here.unreadable.length > 0;
  return { clone: projectClone(here.repository, resolve(directory, from)), targets: here.targets, hasRecipe };
}

/** Finds the clone in this directory, or else a plain folder. Returns `null` if it has nothing that `up` could run. */
export async function filesHere(
  environment: Environment,
  options: Pick<ProjectOptions, 'from' | 'compose'>,
): ReturnType<typeof cloneHere> {
  const [here, clone] = [await cloneHere(environment, options.from), folderOf(environment, options)];
  if (here !== null && pathBelow(here.clone.top, clone.top) !== null) return here;
  const mayBeProject = options.compose ?? (await clone.committed()).some((name) => MAY_BE_PROJECT.test(name));
  return mayBeProject ? { clone, targets: [], hasRecipe: false } : null;
}

/**
 * Finds what `target` means in this directory. A repository with a recipe counts as a Compose project only if
 * `--compose` is given now, or was given for this service before.
 */
export async function meaningOfName(
  { environment, client, json }: Context,
  target: string,
  options: Pick<ProjectOptions, 'from' | 'compose' | 'namedAfterFolder'> = {},
): Promise<NameMeaning> {
  const { compose } = options;
  const here = await filesHere(environment, options);
  if (here === null || here.targets.includes(target)) return { kind: 'other' };
  const { clone, hasRecipe } = here;
  if (hasRecipe && compose === undefined && (await clone.service()) !== target) return { kind: 'other' };

  const pushes = await client.pushes(target);
  if (!pushes.ok) {
    const isNew = /^target-(?:unknown|not-bound)$/.test(pushes.refusal.code);
    return isNew ? { kind: 'new', clone, why: pushes.refusal } : { kind: 'other' };
  }

  const { project, commits, hasOrigin } = pushes.value;
  if (project === 'draft') {
    const reason = `an earlier idunn up did not finish its questions about ${target}`;
    return {
      kind: 'new',
      clone,
      why: { code: 'target-unknown', reason, remedy: 'Run it again in that repository.' },
    };
  }
  if (pushes.value.hasNoRepository === true) {
    const folder = folderOf(environment, options);
    const isNamed = (compose ?? options.from) !== undefined && !options.namedAfterFolder;
    if (isNamed || (await servicesOfFolder(folder.top)).includes(target)) return { kind: 'own', clone: folder };
    if (!json && !options.namedAfterFolder) {
      const replaced = 'They then replace the stored ones, also those of a catalogue’s template.';
      environment.err.write(`${target} keeps its stored files. To send those here, add: --compose FILE\n${replaced}\n`);
    }
    return { kind: 'other' };
  }
  if (project === undefined || hasOrigin === true || clone.isFolder) return { kind: 'other' };
  const isOwn = (await clone.hasAnyOf(commits)) || (await clone.service()) === target;
  return isOwn ? { kind: 'own', clone } : { kind: 'other' };
}
