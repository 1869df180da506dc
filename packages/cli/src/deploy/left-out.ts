import { stat } from 'node:fs/promises';
import { boundSource } from '@idunn/client';
import type { Context } from '../context.ts';
import { recipesHere } from '../edge/recipes.ts';
import { type LocalOrigin, uncommitted } from '../edge/uncommitted.ts';
import { someFiles } from '../render/format.ts';
import { printable } from '../render/print.ts';

/** Warns about uncommitted changes. Only commits are built, so such changes are easy to miss. */
export async function leftOut(context: Context, targets: readonly string[]): Promise<string> {
  if (context.json || targets.length === 0) return '';
  const trees = [...(await origins(context, targets)), ...(await ownTree(context, targets))];
  const files: string[] = [];
  for (const tree of new Map(trees.map((source) => [JSON.stringify(source), source])).values()) {
    files.push(...(await uncommitted(tree)));
  }
  return files.length === 0
    ? ''
    : `Not committed, so no part of this build: ${printable(someFiles([...new Set(files)]))}.\n`;
}

/**
 * The sources that the targets' bindings name. Root gets none: it must not run Git in a directory only because a
 * binding names it.
 */
async function origins({ located, environment, server, isTenant }: Context, targets: readonly string[]) {
  if (environment.root || server !== undefined || isTenant) return [];
  const sources = await Promise.all(targets.map((target) => boundSource(located.directory, target)));
  return sources.filter((source) => source !== null);
}

/**
 * The repository in which the user runs the command, regardless of its origin. For root, Git runs as the repository's
 * owner.
 */
async function ownTree({ environment }: Context, targets: readonly string[]): Promise<LocalOrigin[]> {
  const here = environment.err.terminal ? await recipesHere(environment.directory) : null;
  if (here?.targets.some((target) => targets.includes(target)) !== true) return [];
  const tree = { origin: here.repository, ref: null };
  if (!environment.root) return [tree];
  const { uid, gid } = await stat(here.repository);
  return [{ ...tree, owner: { uid, gid, env: { PATH: environment.variable('PATH') } } }];
}
