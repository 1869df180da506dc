/** The names that a placeholder can have, as a recipe or a binding writes them. */
const NAME =
  '(?:state-root|endpoint-(?:host|port|socket)|activation-directory|(?:state-path|artifact|operator):[a-z0-9-]{1,63}' +
  '|state-(?:url|host|port|user|password|database|sslmode):[a-z0-9-]{1,63}' +
  '|secret-directory|secret-file:[A-Za-z0-9._-]{1,100}|dependency-(?:host|port|secret):[A-Za-z0-9._/-]{1,128})';

export const SLOT = new RegExp(`^${NAME}$`);

/** Literal text, or a named placeholder. */
export type TemplatePart = string | { readonly slot: string };

/**
 * Splits a text into literals and placeholders. `sqlite:///{state-path:db}` contains a placeholder. Braces around
 * anything else are literal text.
 */
export function partsOf(word: TemplatePart): readonly TemplatePart[] {
  if (typeof word !== 'string') return [word];
  // The name is captured, so it is every second piece.
  const pieces = word.split(new RegExp(`\\{(${NAME})\\}`));
  return pieces.map((piece, index) => (index % 2 === 0 ? piece : { slot: piece })).filter((part) => part !== '');
}

/** The names of all placeholders in a text. */
export const slotsOf = (word: TemplatePart): readonly string[] =>
  partsOf(word).flatMap((part) => (typeof part === 'string' ? [] : [part.slot]));
