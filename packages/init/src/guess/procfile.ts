import { watches } from '../declared/files.ts';
import { type Facts, textOf } from '../facts.ts';

const ENTRY = /^[ \t]*([\w-]+):[ \t]*(\S.*)/gm;
/** The longest command that is followed to its program. */
export const COMMAND_CHARACTERS = 4_096;

export const procfileOf = (facts: Facts): readonly { readonly name: string; readonly command: string }[] =>
  [...(textOf(facts, 'Procfile') ?? '').matchAll(ENTRY)]
    .filter(([line]) => line.length <= COMMAND_CHARACTERS)
    .map(([, name = '', rest = '']) => ({ name, command: rest.trim() }));

/** The Procfile's entry for the server. Only hosting platforms require the name `web`, so other names are tried too. */
export function webEntry(facts: Facts): ReturnType<typeof procfileOf>[number] | undefined {
  const all = procfileOf(facts);
  const others = all.some(({ command }) => watches(command)) ? [] : all;
  return (
    all.find(({ name }) => name === 'web') ??
    others.find(({ name, command }) => /\$\{?PORT\b/.test(command) || /^(?:server|app|api|rails|puma)$/.test(name))
  );
}
