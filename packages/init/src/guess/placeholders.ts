import type { ProposedArgument } from '../model.ts';

/** Command-line placeholders for the values that Idunn fills in. */
const PLACEHOLDERS: Readonly<Record<string, string>> = {
  '{port}': 'endpoint-port',
  '{host}': 'endpoint-host',
  '{state}': 'state-path:data',
  '{state-root}': 'state-root',
};
const PLACEHOLDER = new RegExp(Object.keys(PLACEHOLDERS).join('|'), 'g');

/**
 * Converts the `{name}` marks in an argument to a recipe's placeholders: `{port}` on its own, or inside text as in
 * `--port={port}`.
 */
export function wordFrom(word: string): ProposedArgument {
  const slot = PLACEHOLDERS[word];
  return slot === undefined ? word.replaceAll(PLACEHOLDER, (name) => `{${PLACEHOLDERS[name]}}`) : { slot };
}
