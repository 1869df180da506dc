import { type Doubt, declaredFact, type Guess, type Store, suspicion, type Variable } from '../model.ts';
import { isWithin } from '../paths.ts';
import { POSTGRES_STORE } from '../postgres/logins.ts';

/** The state that a framework's settings name, and the variables that point the framework to it. */
export interface SettingsState {
  readonly stores: Store[];
  readonly variables: Variable[];
  readonly guesses: Guess[];
  readonly doubts: Doubt[];
}

export const emptyState = (): SettingsState => ({ stores: [], variables: [], guesses: [], doubts: [] });

/** Adds a store with a free id and path, unless one is already mounted there. Returns the store that holds the path. */
export function withStore(
  { stores, guesses }: Pick<SettingsState, 'stores' | 'guesses'>,
  store: Omit<Store, 'id'> & { readonly id?: string },
  because: string,
): Store {
  const { kind, mount } = store;
  const holder = stores.find((other) => mount !== undefined && isWithin(mount, other.mount));
  if (holder !== undefined) return holder;
  const base =
    store.id || (kind === 'sqlite' ? 'data' : store.path.toLowerCase().replaceAll(/[^a-z0-9]/g, '') || 'files');
  // The PostgreSQL store's id is reserved, because that store is not in `stores` and may be added later.
  const isTaken = base === POSTGRES_STORE || stores.some((other) => other.id === base);
  const id = isTaken ? `${base}-${stores.length + 1}` : base;
  const path = stores.some((other) => other.path === store.path) ? `${id}-${store.path}` : store.path;
  const added = { ...store, id, path };
  stores.push(added);
  guesses.push(keptFact(added, because));
  return added;
}

export function keptFact({ kind, path, mount = path, guess }: Store, because: string): Guess {
  const what = kind === 'sqlite' ? `the SQLite file ${mount}` : `the directory ${mount}/`;
  const fact = guess === undefined ? declaredFact : suspicion;
  return { ...fact(`${what} is state, and is kept across deployments`, because), keptPath: mount };
}
