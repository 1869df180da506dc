import { isNot, type Unsupported } from '../configuration/features.ts';

/** Recipe features that this version parses but does not implement yet. */
export const unsupportedInRecipe: readonly Unsupported[] = [
  { at: ['state', 'store', '*', 'kind'], when: isNot('sqlite', 'files'), feature: 'stores in PostgreSQL' },
];
