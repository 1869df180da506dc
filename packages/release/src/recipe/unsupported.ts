import { isNot, type Unsupported } from '../configuration/features.ts';

/** What a recipe can ask for and this version does not act on yet. */
export const unsupportedInRecipe: readonly Unsupported[] = [
  { at: ['state', 'store', '*', 'kind'], when: isNot('sqlite', 'files'), feature: 'stores in PostgreSQL' },
];
