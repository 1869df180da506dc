import type { Facts } from './facts.ts';
import type { MergedSettings } from './frameworks/index.ts';
import type { ReadVariable } from './guess/environment.ts';
import { existingData, type GuessedState, guessStores } from './guess/state.ts';
import { serverDoubt, serverSigns, uploadDoubts } from './guess/state-signs.ts';
import { suspicion } from './model.ts';
import { isLoginOf } from './postgres/database.ts';

/** A framework defines its own stores. Environment variables may give the program additional directories. */
export function storesOf(
  facts: Facts,
  { stores, knowsState, variables: known, postgres }: MergedSettings,
  read: readonly ReadVariable[],
  target: string,
): GuessedState {
  // A variable such as DB_NAME then names no file.
  const variables = read.filter(({ name, purpose }) => purpose === 'state-url' || !isLoginOf(postgres, name));
  if (stores.length === 0 && !knowsState) return guessStores(facts, variables, target, postgres !== null);
  const others = variables.filter(({ name }) => known.every((one) => one.name !== name));
  const directories = guessStores(facts, others, target).stores.filter(
    ({ id, kind, path }) => kind === 'files' && stores.every((one) => one.id !== id && one.path !== path),
  );
  const guesses = directories.map(({ path }) => suspicion(`${path}/ is state too`, 'a variable names it'));
  const all = [...stores, ...directories];
  // An ORM knows only its database.
  const unknown = [
    ...serverSigns(facts).map(serverDoubt),
    ...(all.some(({ kind }) => kind === 'files') ? [] : uploadDoubts(facts)),
  ];
  return {
    stores: all,
    guesses,
    doubts: [...(knowsState ? [] : unknown), ...(postgres ? [] : existingData(facts, all))],
  };
}
