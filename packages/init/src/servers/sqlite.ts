// Handles an app's SQLite file when `idunn add` replaces it with a database server.

import { sectionsOf, textOfSections, valueAt } from '@idunn/config/toml';
import { type Answer, answered, declined } from '@idunn/schemas/answer';
import { parse } from 'smol-toml';

/** A `[[state.store]]` of a recipe. */
interface RecipeStore {
  readonly id: string;
  readonly kind: string;
  readonly path?: string;
  readonly mount?: string;
}

export const storesOf = (recipe: string | undefined): readonly RecipeStore[] =>
  (valueAt(parse(recipe ?? ''), ['state', 'store']) ?? []) as readonly RecipeStore[];

/** Whether a variable's value is a file, and no address of a server. */
export const isFileValue = (value: unknown): boolean =>
  /state-path:|^"(?:(?:jdbc:)?sqlite|file:)/.test(JSON.stringify(value) ?? '');

/** The store that a variable's value leads to, and the file's path in the data directory. */
function fileNamedBy(value: unknown, stores: readonly RecipeStore[]) {
  const text = typeof value === 'string' ? value : `{${String(valueAt(value, ['slot']))}}`;
  const [place = ''] = text.split('?');
  const [, id, below = ''] = /\{state-path:([a-z0-9-]+)}(.*)/.exec(place) ?? [];
  const mounted = place.replace(/^[\w+:]+:\/*(?:\.\/)?/, '');
  for (const store of stores) {
    if (store.id === id) return { store, path: `${store.path}${below}` };
    const mount = store.mount?.replace(/^\//, '');
    if (id === undefined && mount !== undefined && `${mounted}/`.startsWith(`${mount}/`))
      return { store, path: `${store.path}${mounted.slice(mount.length)}` };
  }
  return null;
}

/** Removes a store from the recipe, unless it is a directory or the recipe or one of `values` still refers to it. */
function withoutStore(recipe: string, store: RecipeStore, values: readonly unknown[]): string {
  const isNamed =
    new RegExp(`state-path:${store.id}(?![a-z0-9-])`).test(recipe) ||
    values.some((value) => fileNamedBy(value, [store]) !== null);
  if (store.kind !== 'sqlite' || isNamed) return recipe;
  return textOfSections(sectionsOf(recipe).filter(({ name }) => name !== `state.store#${store.id}`));
}

/** What a SQLite file holds, by its path in the app's data directory. `null` if it is missing or has no data. */
export type DataInFile = (path: string) => string | null;

interface Leaving {
  readonly app: string;
  readonly replace: boolean;
  readonly dataIn: DataInFile;
  readonly recipe: string | undefined;
  /** The binding's variables, and the names of those that will lead to the server. */
  readonly bound: readonly (readonly [string, unknown])[];
  readonly moving: readonly string[];
}

/**
 * Removes from the recipe the empty SQLite files that the server replaces. A file with data needs `--replace`, and
 * remains a store.
 */
export function leaveSqlite(
  leaving: Leaving,
): Answer<{ readonly recipe: string | undefined; readonly notes: readonly string[] }> {
  const { app, replace, dataIn, bound, moving } = leaving;
  const otherValues = bound.flatMap(([name, value]) => (moving.includes(name) ? [] : [value]));
  const notes = new Set<string>();
  let { recipe } = leaving;
  for (const [name, value] of bound.filter(
    ([variable, current]) => moving.includes(variable) && isFileValue(current),
  )) {
    const file = fileNamedBy(value, storesOf(leaving.recipe));
    if (file === null || recipe === undefined) {
      if (replace) continue;
      const reason = `${name} of ${app} names a SQLite file, and Idunn cannot see whether that has data`;
      const inRepository = recipe === undefined ? `Run this command in the repository of ${app}. ` : '';
      return declined('init-exists', reason, `${inRepository}To start with an empty database, add --replace.`);
    }

    const data = dataIn(file.path);
    if (data !== null && !replace) {
      const remedy =
        'No data moves by itself. Export it with the app’s own tool, add --replace, deploy, and import it. ' +
        'The file stays, and is still backed up.';
      return declined('init-exists', `${app} uses the SQLite file ${file.path}, which ${data}`, remedy);
    }
    if (data === null) recipe = withoutStore(recipe, file.store, otherValues);
    else notes.add(`The old data stays in the SQLite file ${file.path}, which ${name} no longer names.`);
    if (!storesOf(recipe).some(({ id }) => id === file.store.id))
      notes.add(`The SQLite file ${file.path} has no data, so the recipe no longer keeps it.`);
  }
  return answered({ recipe, notes: [...notes] });
}
