import { posix } from 'node:path';
import { MARKS } from '@idunn/kernel/messages';
import { LOGS, SETTINGS_FILE, USUAL_VOLUME } from './declared/files.ts';
import { declaredOf } from './declared/index.ts';
import { type Facts } from './facts.ts';
import type { MergedSettings } from './frameworks/index.ts';
import { keptFact, withStore } from './frameworks/settings-state.ts';
import { type ReadVariable } from './guess/environment.ts';
import { existingData, fileOf, type GuessedState, guessStores, holdsFiles, inTree } from './guess/state.ts';
import { DECLARE, sqliteSign, uploadDoubts } from './guess/state-signs.ts';
import { type Guess, type Proposal, type Store, suspicion, type Variable } from './model.ts';
import { isWithin } from './paths.ts';
import { isLoginOf } from './postgres/database.ts';

/** Declared stores come first. The variables that the code reads may add directories and further databases. */
export function storesOf(
  facts: Facts,
  { stores: declared, knowsState, variables: frameworkVariables, postgres }: MergedSettings,
  read: readonly ReadVariable[],
  target: string,
): GuessedState {
  const isInStore = (path: string): boolean => declared.some(({ mount }) => isWithin(posix.normalize(path), mount));
  const variables = read.filter(
    ({ name, purpose, fallback }) =>
      (purpose === 'state-url' || !isLoginOf(postgres, name)) &&
      frameworkVariables.every((variable) => variable.name !== name) &&
      !isInStore(fallback ?? ''),
  );
  const guessed = guessStores(facts, variables, target, postgres !== null);
  const databases = variables.filter(({ purpose }) => purpose === 'state-path');
  const hasDatabase =
    knowsState || declared.some(({ kind }) => kind === 'sqlite') || (declared.length > 0 && databases.length === 0);

  const state = { stores: [...declared], guesses: [] as Guess[] };
  for (const store of guessed) {
    const isTaken = declared.some(({ id, path }) => id === store.id || path === store.path);
    if (store.kind === 'sqlite' ? !hasDatabase : !isTaken) withStore(state, store, store.guess ?? '');
  }
  // Once there is a SQLite store, each further database variable gets one too. If that store was guessed, the first
  // variable is skipped.
  for (const variable of state.stores.some(({ kind }) => kind === 'sqlite')
    ? databases.slice(hasDatabase ? 0 : 1)
    : []) {
    const [path, guess] = [fileOf(variable), `${variable.name} is read in ${variable.where}`];
    if (path !== null && state.stores.every((store) => store.path !== path))
      withStore(state, { kind: 'sqlite', path, guess }, guess);
  }
  return state;
}

/**
 * Turns the volumes of the deployment files into stores, for a build without a container. A volume outside the app's
 * directory is added only if a declared variable points to it. That variable then points to the store.
 */
export function withVolumes(facts: Facts, settings: MergedSettings): MergedSettings {
  const { start, volumes, variables: declared } = declaredOf(facts);
  const state = { stores: [] as Store[], guesses: [...settings.guesses] };
  const variables: Variable[] = [...settings.variables];
  const scratch = new Set(settings.scratch);
  const implied = declared.flatMap(({ name, value, where }) => {
    const [path] = value?.match(USUAL_VOLUME) ?? [];
    const isNew =
      path !== undefined && !volumes.some((volume) => isWithin(path, volume.value) || isWithin(volume.value, path));
    return isNew && !SETTINGS_FILE.test(value ?? '')
      ? { value: path, where, guess: `${name} of ${where} leads there` }
      : [];
  });

  for (const { value, where, guess } of [...volumes.map((volume) => ({ ...volume, guess: undefined })), ...implied]) {
    const { folder = '.', facts: repository = facts } = facts.outer ?? {};
    const fromTop = inTree(posix.join(folder, value));
    const mount = value.startsWith('../') && fromTop && !holdsFiles(repository, fromTop) ? value : inTree(value);
    const path = posix.basename(value);
    const pathInVolume = new RegExp(`^([\\w+:]+:/*?)?(?:\\./)?${value.replaceAll(/[^\w/-]/g, '.')}(?=/|$)`);
    const pointingVariables = declared.filter(
      (variable) => pathInVolume.test(variable.value ?? '') && variables.every(({ name }) => name !== variable.name),
    );
    const isKept = settings.stores.some((existing) => isWithin(value, existing.mount));
    // Skip a volume that is in a store already, that is outside the tree with no variable for it, or that has tracked
    // files.
    if (isKept || (mount === null ? pointingVariables.length === 0 : holdsFiles(facts, mount))) continue;
    if (mount !== null && LOGS.test(mount)) {
      scratch.add(mount);
      continue;
    }

    const combined = {
      stores: [...settings.stores.filter((existing) => !isWithin(existing.mount ?? '', value)), ...state.stores],
      guesses: state.guesses,
    };
    const store = withStore(
      combined,
      { kind: 'files', path, ...(mount !== null && { mount }), ...(guess && { guess }) },
      guess ?? `${where} names it`,
    );
    if (!state.stores.includes(store)) state.stores.push(store);

    const file = start?.value.split(` ./${value}/`)[1]?.match(/^\S+\.(?:db|sqlite3?)(?!\S)/)?.[0];
    if (file) state.stores.push({ id: 'database', kind: 'sqlite', path: `${store.path}/${file}` });
    // A URL is rewritten even if the store is mounted, as a driver may resolve a relative URL against another
    // directory.
    for (const { name, value: text, where: source } of pointingVariables.filter(
      (variable) => mount === null || variable.value?.includes(':'),
    ))
      variables.push({
        name,
        value: (text ?? '').replace(pathInVolume, `$1{state-path:${store.id}}`),
        why: MARKS.carried + source,
      });
  }
  const stores = [...settings.stores, ...state.stores];
  return { ...settings, guesses: state.guesses, stores, variables, scratch: [...scratch] };
}

/** Programs keep uploads beside their database, so a directory that holds one is kept whole. */
export function withWholeDirectories(facts: Facts, { stores, guesses }: GuessedState): GuessedState {
  const isInner = (store: Store, mount: string | undefined): boolean =>
    store.mount !== mount && isWithin(store.mount ?? '', mount);
  const folders = stores.flatMap((store) => {
    const mount = posix.dirname(store.mount ?? '');
    return store.kind === 'sqlite' && !holdsFiles(facts, mount) ? { ...store, mount } : [];
  });
  const inner = stores.filter((store) => [...folders, ...stores].some(({ mount }) => isInner(store, mount)));
  const outdated = new Map(inner.map((store) => [keptFact(store, '').what, store]));
  const state = {
    stores: stores.filter((store) => !inner.includes(store)),
    guesses: guesses.filter(({ what }) => !outdated.has(what)),
  };

  for (const { mount, path, guess } of folders.toSorted((a, b) => a.mount.length - b.mount.length)) {
    const source = guesses.find(({ what }) => outdated.get(what)?.path === path)?.because ?? 'its settings name it';
    const store = { kind: 'files', path: posix.basename(mount), mount, ...(guess !== undefined && { guess }) } as const;
    withStore(state, store, `${source}, for the database ${mount}/${path}`);
  }
  // Each database also stays a store of its own, because a plain copy of its directory could catch it mid-write.
  for (const { kind, mount = '' } of inner.filter((store) => store.kind === 'sqlite')) {
    const { path = '', mount: folder = '' } = state.stores.find((store) => isWithin(mount, store.mount)) ?? {};
    withStore(
      { ...state, guesses: [] },
      { id: 'database', kind, path: posix.join(path, posix.relative(folder, mount)) },
      '',
    );
  }
  return state;
}

const NO_PLACE = 'nothing tells the program where its data is';

/**
 * Warns of possible data that has no store. A declared volume gets a store, even if nothing points the program to it.
 */
export function unkept(
  facts: Facts,
  stores: readonly Store[],
  settings: MergedSettings,
  isAdopted: boolean,
): Pick<Proposal, 'stores' | 'guesses' | 'doubts'> {
  const { postgres, knowsState } = settings;
  const isKept = (volume: string): boolean =>
    LOGS.test(volume) ||
    stores.some(
      ({ path, mount }) => path === posix.basename(volume) || isWithin(volume, mount) || isWithin(mount ?? '', volume),
    );
  const unkeptVolumes = declaredOf(facts).volumes.filter(({ value }) => !isAdopted && !isKept(value));
  const state = { stores: [...stores], guesses: [] as Guess[] };
  const slots = unkeptVolumes.map(({ value, where }) => {
    // Outside a container, a program usually uses a folder of the same name in its own directory.
    const [path, guess] = [posix.basename(value).replace(/^\.*/, '') || 'data', `${where} keeps ${value}`];
    const mount = inTree(value) ?? inTree(posix.basename(value)) ?? '.';
    const isFree = !holdsFiles(facts, mount) && !stores.some((store) => isWithin(store.mount ?? '', mount));
    return `{state-path:${withStore(state, { kind: 'files', path, guess, ...(isFree && { mount }) }, guess).id}}`;
  });
  const unplaced = {
    what: `${unkeptVolumes.map(({ value, where }) => `${where} keeps ${value}`).join(', ')}, but ${NO_PLACE}`,
    remedy:
      `idunn try shows what it writes. If that is elsewhere, set its variable to ${slots.join(' and ')} ` +
      'in the binding, and add the name to required_environment in the recipe.',
  };

  const isEmpty = state.stores.length === 0 && postgres === null && !knowsState;
  const sign = isEmpty ? sqliteSign(facts) : null;
  const remedy = `idunn try shows what it writes. ${DECLARE}`;
  const doubts = [
    ...(unkeptVolumes.length === 0 ? [] : [unplaced]),
    ...(sign === null ? [] : [{ what: `${sign}, but ${NO_PLACE}`, remedy }]),
    ...(knowsState || stores.some(({ kind }) => kind === 'files') ? [] : uploadDoubts(facts)),
    ...(postgres === null ? existingData(facts, stores) : []),
  ];
  if (isEmpty && doubts.length === 0) state.guesses.push(suspicion('it keeps no files', 'nothing declares any'));
  return { ...state, doubts };
}
