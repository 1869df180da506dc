import { stat } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { type Answer, answered } from '@idunn/client';
import { RECIPE } from '@idunn/init';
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
}

export interface WorkTree extends WorkTreeContent {
  /** Creates or replaces the recipe. Git has its previous text. Throws if it cannot. */
  writeRecipe(text: string): Promise<void>;
}

export async function openWorkTree(environment: InstallEnvironment, repository = '.'): Promise<Answer<WorkTree>> {
  const directory = resolve(environment.directory, repository);
  const facts = await readRepository(directory, (name) => environment.variable(name));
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

/** `owner` gets the file, if that is not the user who writes it. */
export async function recipeIn(
  directory: string,
  owner?: { readonly uid: number; readonly gid: number },
): Promise<Pick<WorkTree, 'recipe' | 'writeRecipe'>> {
  const file = join(directory, RECIPE);
  return {
    recipe: await textAt(file),
    writeRecipe: async (text) => ((await exists(file)) ? replaceFile(file, text, false) : writeOnce(file, text, owner)),
  };
}
