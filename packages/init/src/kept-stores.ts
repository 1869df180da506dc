// Preserves a service's existing stores and settings when `init` runs again.

import { sectionsOf, valueAt, valueIn } from '@idunn/config/toml';
import { MARKS } from '@idunn/kernel/messages';
import { generatedSecret } from './asked.ts';
import { IN_IMAGE } from './dockerfile/container.ts';
import { type AnyProposal, declaredFact, type Store, type Variable } from './model.ts';
import { isWithin } from './paths.ts';

/** The sections of a TOML text; empty if the text is invalid. */
function sectionsIn(text: string): ReturnType<typeof sectionsOf> {
  try {
    return sectionsOf(text);
  } catch {
    return [];
  }
}

/** The SQLite and file stores of a recipe. */
export const storesIn = (recipe: string): readonly Store[] =>
  sectionsIn(recipe)
    .filter(({ name }) => name.startsWith('state.store#'))
    .map(({ entries }) => Object.fromEntries(entries.map(({ key, value }) => [key, value])) as unknown as Store)
    .filter(({ path }) => typeof path === 'string');

/** Keeps the existing stores if the proposal would rearrange them. Otherwise the app would start without its data. */
export function withKeptStores(proposal: AnyProposal, existing: readonly Store[]): AnyProposal {
  if (proposal.kind === 'static') return proposal;
  const replaces = (old: Store, store: Store): boolean =>
    old.id === store.id
      ? old.path !== store.path || old.mount !== store.mount
      : isWithin(old.mount ?? '', store.mount) || isWithin(store.mount ?? '', old.mount);
  if (!existing.some((old) => proposal.stores.some((store) => replaces(old, store)))) {
    // Nothing is rearranged. An image still keeps the old stores that the new proposal lacks.
    const dropped = existing.filter((old) => proposal.image && proposal.stores.every(({ id }) => id !== old.id));
    return dropped.length === 0 ? proposal : { ...proposal, stores: [...dropped, ...proposal.stores] };
  }

  const places = proposal.stores.map(({ path, mount = path }) => mount);
  const otherGuesses = proposal.guesses.filter(({ keptPath }) => !places.some((place) => keptPath?.startsWith(place)));
  return {
    ...proposal,
    stores: existing,
    // The new paths are dropped, because the existing binding already points to the kept stores.
    variables: proposal.variables.filter(({ value }) => !JSON.stringify(value).includes('state-path:')),
    guesses: [...otherGuesses, declaredFact('its stores stay as they are', 'they hold data')],
  };
}

/** Keeps the keys, settings and migration that an earlier `init` derived from an image's code. */
export function withKeptSettings(proposal: AnyProposal, recipe: string, binding: string): AnyProposal {
  if (proposal.kind !== 'dockerfile') return proposal;
  const wasImage = valueIn(sectionsIn(recipe), 'service', 'image') !== undefined;
  const args = valueIn(sectionsIn(recipe), 'release_command', 'args');
  const keepsReleaseCommand =
    wasImage && Array.isArray(args) && proposal.doubts.some(({ about }) => about?.isOfMigration);

  const sections = sectionsIn(binding);
  const ids = [...proposal.stores, proposal.postgres ?? []].flat().map(({ id }) => id);
  const why = 'the earlier binding has it';
  const keptVariables = (sections.find(({ name }) => name === 'environment')?.entries ?? [])
    .filter(({ key }) => proposal.variables.every(({ name }) => name !== key))
    .flatMap(({ key: name, value: written, lead }): Variable | [] => {
      if (valueIn(sections, `secret.${name}`, 'generate') === true) return generatedSecret(name, why);
      // Only values derived from the code are kept. One from a deployment file disappears when that file drops it.
      const isFromCode = wasImage && lead.includes('#') && !lead.includes(`# ${MARKS.carried}`);
      if (isFromCode && typeof written === 'string' && !written.includes('{')) return { name, value: written, why };
      const value = typeof written === 'string' ? written : `{${String(valueAt(written, ['slot']))}}`;
      return value.includes('{state-') && ids.some((id) => value.includes(`:${id}}`)) ? { name, value, why } : [];
    });

  const isUnsettled = (name?: string): boolean => keptVariables.every((variable) => variable.name !== name);
  const { migrations: _, ...withoutMigrations } = proposal;
  return {
    ...(keepsReleaseCommand ? { ...withoutMigrations, releaseCommand: { program: IN_IMAGE, args } } : proposal),
    variables: [...proposal.variables, ...keptVariables],
    asked: (proposal.asked ?? []).filter(({ name }) => isUnsettled(name)),
    doubts: proposal.doubts.filter(
      ({ about }) => isUnsettled(about?.variable) && !(keepsReleaseCommand && about?.isOfMigration),
    ),
  };
}
