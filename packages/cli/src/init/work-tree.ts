import { readdir, stat } from 'node:fs/promises';
import { basename, dirname, join, relative, resolve } from 'node:path';
import { type Answer, answered } from '@idunn/client';
import { RECIPE, type TrialResult } from '@idunn/init';
import { exists, type InstallEnvironment, replaceFile, sudoCaller, writeOnce } from '@idunn/install/system';
import { ownInstallation } from '@idunn/kernel/helper';
import { type RepositoryFacts, readRepository } from '../edge/repository.ts';
import { textAt } from './again.ts';

/** All that `init` reads of a repository. With `--host` the laptop sends it to the server as JSON. */
export interface WorkTreeContent {
  /** The version of Idunn that read it. */
  readonly version: string;
  /** The program's directory, and the one in which the command was typed. */
  readonly directory: string;
  readonly typedIn: string;
  readonly facts: RepositoryFacts;
  readonly recipe: string | null;
  /** The recipes of the app's further builds, which lie beside its own, by name. */
  readonly recipes?: Readonly<Record<string, string | null>>;
  /** The result of the trial that a laptop's `up` ran. The server uses it to patch the binding. */
  readonly trial?: TrialResult;
}

export interface WorkTree extends WorkTreeContent {
  /** Creates or replaces the recipe. Git has its previous text. Throws if it cannot. */
  writeRecipe(text: string, name?: string): Promise<void>;
}

/** The valid names of further recipes. A server supplies these names, and must not reach any other file with them. */
const PART = /^part-[a-z0-9-]+$/;

/** Reads a repository. Untracked files are read only if `compose`, the values of `--compose`, is given. */
export async function openWorkTree(
  environment: InstallEnvironment,
  repository = '.',
  compose?: readonly string[],
): Promise<Answer<WorkTree>> {
  const directory = resolve(environment.directory, repository);
  const request = compose && {
    chosen: compose.map((file) => relative(directory, resolve(environment.directory, file))),
  };
  const facts = await readRepository(directory, (name) => environment.variable(name), undefined, request);
  if (!facts.ok) return facts;
  // A user who ran sudo in their own work tree must be able to edit and check out the new file.
  const caller = sudoCaller(environment);
  const owner = caller !== null && (await stat(directory)).uid === caller.uid ? caller : undefined;
  return answered({
    version: ownInstallation().version,
    directory,
    typedIn: environment.directory,
    facts: facts.value,
    ...(await recipeIn(directory, owner)),
  });
}

/** Reads a directory's recipes, and returns a writer for them. If `owner` is given, new files belong to that user. */
export async function recipeIn(
  directory: string,
  owner?: { readonly uid: number; readonly gid: number },
): Promise<Pick<WorkTree, 'recipe' | 'recipes' | 'writeRecipe'>> {
  const folder = join(directory, dirname(RECIPE));
  const fileOf = (name = ''): string => (PART.test(name) ? join(folder, `${name}.toml`) : join(directory, RECIPE));
  const names = (await readdir(folder).catch(() => [])).map((file) => basename(file, '.toml'));
  const recipes = names.filter((name) => PART.test(name)).map(async (name) => [name, await textAt(fileOf(name))]);
  return {
    recipe: await textAt(fileOf()),
    recipes: Object.fromEntries(await Promise.all(recipes)),
    writeRecipe: async (text, name) =>
      (await exists(fileOf(name))) ? replaceFile(fileOf(name), text, false) : writeOnce(fileOf(name), text, owner),
  };
}
