import { type AnyProposal, declaredFact, type Store } from './model.ts';
import { isWithin } from './paths.ts';
import { sectionsOf } from './write/sections.ts';

/** The SQLite and file stores of a recipe. None if it is no TOML. */
export function storesIn(recipe: string): readonly Store[] {
  try {
    return sectionsOf(recipe)
      .filter(({ name }) => name.startsWith('state.store#'))
      .map(({ entries }) => Object.fromEntries(entries.map(({ key, value }) => [key, value])) as unknown as Store)
      .filter(({ path }) => typeof path === 'string');
  } catch {
    return [];
  }
}

/** A proposal that would lay out stores with data anew keeps them as they are, or the app would start empty. */
export function withKeptStores(proposal: AnyProposal, kept: readonly Store[]): AnyProposal {
  if (proposal.kind === 'static') return proposal;
  const replaces = (old: Store, store: Store): boolean =>
    old.id === store.id
      ? old.path !== store.path || old.mount !== store.mount
      : isWithin(old.mount ?? '', store.mount) || isWithin(store.mount ?? '', old.mount);
  if (!kept.some((old) => proposal.stores.some((store) => replaces(old, store)))) return proposal;
  const places = proposal.stores.map(({ path, mount = path }) => ` ${mount}`);
  const others = proposal.guesses.filter(
    ({ what }) => !(what.includes('kept') && places.some((one) => what.includes(one))),
  );
  return {
    ...proposal,
    stores: kept,
    // The binding's own lines lead to the kept stores.
    variables: proposal.variables.filter(({ value }) => !JSON.stringify(value).includes('state-path:')),
    guesses: [...others, declaredFact('its stores stay as they are', 'they hold data')],
  };
}
