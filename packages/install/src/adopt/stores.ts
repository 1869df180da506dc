import { basename } from 'node:path';
import { type AdoptedStore, type Answer, answered } from '@idunn/client';
import type { Store } from '@idunn/init';
import { isWithin } from '@idunn/kernel';
import type { Data } from './service.ts';
import { decline } from './why.ts';

/** `--store ID=PATH`, with resolved paths. */
export type Named = ReadonlyMap<string, string>;

/** The stores for a new recipe: each directory as a whole, and each database outside those directories. */
export function proposeStores({ databases, directories }: Data, named: Named): readonly AdoptedStore[] {
  const all = [...databases, ...directories];
  const outermost = all.filter((path) => !directories.some((other) => other !== path && isWithin(path, other)));
  const holdsDatabase = (path: string): boolean => databases.some((database) => isWithin(database, path));
  const takenIds = new Set(named.keys());
  const paths = new Set<string>();
  return outermost.map((original) => {
    const word = basename(original)
      .toLowerCase()
      .replaceAll(/[^a-z0-9]+/g, '-')
      .replaceAll(/^-|-$/g, '');
    const given = [...named].find(([, path]) => path === original)?.[0];
    const id = given ?? unique(holdsDatabase(original) ? 'data' : word.slice(0, 50) || 'files', takenIds);
    const kind = databases.includes(original) ? 'sqlite' : 'files';
    return { id, kind, path: unique(kind === 'sqlite' ? basename(original) : id, paths), original };
  });
}

function unique(name: string, taken: Set<string>): string {
  let chosen = name;
  for (let count = 2; taken.has(chosen); count++) chosen = `${name}-${count}`;
  taken.add(chosen);
  return chosen;
}

/**
 * Matches each store of a recipe to the unit's existing file or directory. Refuses if a database or data directory
 * would belong to no store.
 */
export function matchStores(declared: readonly Store[], data: Data, named: Named): Answer<readonly AdoptedStore[]> {
  const unclear = (reason: string, remedy?: string): Answer<never> => decline('adopt-state-unclear', reason, remedy);
  const undeclared = [...named.keys()].find((id) => !declared.some((store) => store.id === id));
  if (undeclared !== undefined) return unclear(`The recipe declares no store ${undeclared}.`);

  const proposed = proposeStores(data, named);
  const stores: AdoptedStore[] = [];
  for (const store of declared) {
    const { id, kind, path } = store;
    const ofKind = kind === 'sqlite' ? data.databases : data.directories;
    const isOnly = ofKind.length === 1 && declared.filter((one) => one.kind === kind).length === 1;
    const original =
      named.get(id) ??
      proposed.find((one) => one.id === id && one.kind === kind && one.path === path)?.original ??
      [...ofKind, ...data.beside].find((one) => basename(one) === basename(path)) ??
      (isOnly ? ofKind[0] : undefined);
    if (original === undefined) return unclear(`Nothing shows which data of the unit the store ${id} is.`);
    if (data.databases.includes(original) !== (kind === 'sqlite')) {
      return unclear(`The store ${id} is of kind ${kind}, and ${original} is not.`);
    }
    const clash = stores.find((one) => isWithin(one.original, original) || isWithin(original, one.original));
    if (clash !== undefined) return unclear(`The stores ${clash.id} and ${id} would both hold part of ${original}.`);
    stores.push({ ...store, original });
  }

  const overlapsStore = (path: string): boolean =>
    stores.some(({ original }) => isWithin(path, original) || isWithin(original, path));
  const lost = [...data.databases, ...data.directories].find((path) => !overlapsStore(path));
  if (lost === undefined) return answered(stores);
  return unclear(`${lost} is data of the unit, and no store holds it.`, 'Add a [[state.store]] for it to the recipe.');
}

/** The files next to a database that would not be moved. */
export const leftBehind = ({ beside }: Data, stores: readonly AdoptedStore[]): readonly string[] =>
  beside.filter((path) => !stores.some(({ original }) => isWithin(path, original) || isWithin(original, path)));
