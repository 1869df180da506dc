import type { ProposedArgument } from '../model.ts';

/** Words of a command line that stand for what Idunn fills in. */
const PLACEHOLDERS: Readonly<Record<string, string>> = {
  '{port}': 'endpoint-port',
  '{host}': 'endpoint-host',
  '{state}': 'state-path:data',
  '{state-root}': 'state-root',
};
const PLACEHOLDER = new RegExp(Object.keys(PLACEHOLDERS).join('|'), 'g');

/** A word whose placeholders are slots: `{port}` alone, and `--port={port}` within its text. */
export function wordFrom(word: string): ProposedArgument {
  const slot = PLACEHOLDERS[word];
  return slot === undefined ? word.replaceAll(PLACEHOLDER, (name) => `{${PLACEHOLDERS[name]}}`) : { slot };
}
