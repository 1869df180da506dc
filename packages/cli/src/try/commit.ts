// Only commits are deployed, so a first `up` commits the recipe, and gets that commit to the daemon.
import { realpath } from 'node:fs/promises';
import { dirname, resolve } from 'node:path';
import { type Answer, answered, boundSource, declined } from '@idunn/client';
import { RECIPE } from '@idunn/init';
import { hasMark } from '@idunn/kernel/messages';
import type { Context } from '../context.ts';
import { push } from '../deploy/push.ts';
import { type RecipeGit, recipeGit } from '../edge/recipe-git.ts';
import { recipesHere } from '../edge/recipes.ts';
import { targetIn } from '../init/again.ts';
import { recipeIn } from '../init/work-tree.ts';
import type { ProjectOptions } from '../project/options.ts';
import { type Dialogue, dialogueOf } from '../project/questions.ts';
import { rememberedServer } from '../remote/remembered.ts';
import { plural, short } from '../render/format.ts';
import { giveValues } from './values.ts';

/**
 * How a clone's commits reach the daemon. `pushed`: `up` pushes them. `read`: the daemon reads this clone. `origin`:
 * the daemon reads another repository. `none`: they do not, because the clone is not on the binding's branch.
 */
export type CommitRoute = 'pushed' | 'read' | 'origin' | 'none';

export const isByInit = (recipe: string | null): boolean => hasMark(recipe, 'generatedByInit');

export async function hasNoOrigin(client: Context['client'], target: string): Promise<boolean> {
  const pushes = await client.pushes(target);
  return pushes.ok && pushes.value.hasOrigin === false;
}

export async function routeOfCommits(
  { environment, client, located, server, isTenant }: Context,
  target: string,
  directory: string,
  { from }: ProjectOptions,
): Promise<CommitRoute> {
  if (from !== undefined || (await hasNoOrigin(client, target))) return 'pushed';
  const source = server === undefined && !isTenant ? await boundSource(located.directory, target) : null;
  if (source !== null && source.ref !== (await (await recipeGit(environment, directory)).branch())) return 'none';
  const origin = source && (await realpath(source.origin.replace(/^file:\/\/|\/\.git$/g, '')).catch(() => null));
  return origin === (await recipesHere(await realpath(directory)))?.repository ? 'read' : 'origin';
}

/** Offers to push to the origin. `--yes` never pushes, because other people and pipelines would see it. */
export async function pushToOrigin(dialogue: Dialogue, git: RecipeGit, target: string): Promise<Answer<null>> {
  const count = await git.unpushed();
  const question = `${target} is deployed from its origin, which lacks ${plural(count, 'commit')}. Run git push?`;
  const agreed = count > 0 ? await dialogue.confirm(question, count === 1 && !dialogue.isScript) : null;
  if (agreed?.ok && agreed.value) return git.push();
  const reason = `the recipe is committed, but the origin of ${target} lacks that commit`;
  return declined('push-repository-unusable', reason, `Run git push, and then ${dialogue.commandWith()}`);
}

/** For a service that has never been live: asks for missing values, and commits what `init` and `add` have written. */
export async function prepareFirstUp(
  context: Context,
  target: string,
  options: ProjectOptions,
): Promise<Answer<unknown>> {
  const { environment, server } = context;
  const directory = resolve(environment.directory, options.from ?? '.');
  const dialogue = dialogueOf(environment, options);
  const { recipe, recipes = {} } = await recipeIn(directory);
  if (dialogue === null || targetIn(recipe) !== target || !isByInit(recipe)) return answered(null);
  const route = await routeOfCommits(context, target, directory, options);
  if (route === 'none') return answered(null);

  const values = await giveValues(context, target, directory, dialogue);
  if (!values.ok) return values;
  const git = await recipeGit(environment, directory);
  const paths: string[] = [];
  for (const path of [RECIPE, ...Object.keys(recipes).map((name) => `${dirname(RECIPE)}/${name}.toml`)]) {
    if (!(await git.isCommitted(path))) paths.push(path);
  }
  if (paths.length === 0) return answered(null);

  const agreed = await dialogue.confirm(`Idunn deploys only commits. Commit ${paths.join(' and ')}?`, true);
  if (!agreed.ok || !agreed.value) return agreed;
  const commit = await git.commit(paths, `Say how ${target} is deployed`);
  if (!commit.ok) return commit;
  dialogue.say(`Committed ${paths.join(' and ')} as ${short(commit.value)}.`);

  if (route === 'origin') return pushToOrigin(dialogue, git, target);
  const pushesAnyway =
    options.from !== undefined || (server !== undefined && (await rememberedServer(directory)) !== null);
  return route === 'read' || pushesAnyway ? commit : push(context, target, { from: directory });
}
