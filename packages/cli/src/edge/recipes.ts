import { readdir } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { readToml } from '@idunn/client';
import { exists } from '@idunn/install/system';
import { isTargetName } from '../program/arguments.ts';

const RECIPES = 'deployment/idunn';
/** Matches the recipes that `init` writes for an app's parts. A command on the app already includes those parts. */
const PART_RECIPE = /\/part-[^/]+$/;
/** The search for recipes goes deep enough for a path such as `services/shop/apps/web`. */
const DEPTH_LIMIT = 4;
const DIRECTORIES_LIMIT = 5_000;
const NOT_SEARCHED = /^(?:\..*|node_modules|vendor|venv|deployment)$/;

export interface RecipesHere {
  /** The top of the Git work tree. */
  readonly repository: string;
  readonly targets: readonly string[];
  /** For each recipe that names no target, its location and the reason. */
  readonly unreadable: readonly string[];
}

/**
 * The recipes that a user in this directory means: the nearest one here or above, else those below, else all in the
 * repository. Returns `null` outside a Git work tree. It does not run Git, so it is safe as root in another user's
 * repository.
 */
export async function recipesHere(
  directory: string,
  which: 'nearest' | 'all' = 'nearest',
): Promise<RecipesHere | null> {
  const upwards = [directory];
  let repository = directory;
  while (!(await exists(join(repository, '.git')))) {
    if (dirname(repository) === repository) return null;
    repository = dirname(repository);
    upwards.push(repository);
  }
  const searches = [
    ...upwards.map((ancestor) => () => filesIn(ancestor)),
    () => recipesBelow(directory),
    () => recipesBelow(repository),
  ];
  for (const search of which === 'all' ? searches.slice(-1) : searches) {
    const recipes = await targetsIn((await search()).filter((file) => which === 'all' || !PART_RECIPE.test(file)));
    if (recipes.targets.length + recipes.unreadable.length > 0) return { repository, ...recipes };
  }
  return { repository, targets: [], unreadable: [] };
}

async function filesIn(directory: string): Promise<string[]> {
  const names = await readdir(join(directory, RECIPES)).catch(() => []);
  return names.filter((name) => name.endsWith('.toml')).map((name) => join(directory, RECIPES, name));
}

async function recipesBelow(top: string): Promise<string[]> {
  const files: string[] = [];
  const queue = [{ directory: top, depth: 0 }];
  for (const { directory, depth } of queue) {
    const entries = await readdir(directory, { withFileTypes: true }).catch(() => []);
    // A nested repository is a separate project.
    if (depth > 0 && entries.some(({ name }) => name === '.git')) continue;
    if (entries.some(({ name }) => name === dirname(RECIPES))) files.push(...(await filesIn(directory)));
    for (const entry of depth < DEPTH_LIMIT ? entries : []) {
      if (!entry.isDirectory() || NOT_SEARCHED.test(entry.name) || queue.length >= DIRECTORIES_LIMIT) continue;
      queue.push({ directory: join(directory, entry.name), depth: depth + 1 });
    }
  }
  return files;
}

async function targetsIn(files: readonly string[]): Promise<Omit<RecipesHere, 'repository'>> {
  const targets = new Set<string>();
  const unreadable: string[] = [];
  for (const file of files) {
    const { value, wrong } = await readToml(file);
    const { schema, target } = value;
    if (!file.endsWith('/recipe.toml') && schema !== 'idunn.recipe/v1') continue;
    if (typeof target === 'string' && isTargetName(target)) targets.add(target);
    else unreadable.push(wrong?.replace(/\.$/, '') ?? `${file} has no valid line target = "NAME"`);
  }
  return { targets: [...targets].toSorted(), unreadable };
}
