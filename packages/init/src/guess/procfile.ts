import { type Facts, textOf } from '../facts.ts';

const ENTRY = /^[ \t]*([\w-]+):[ \t]*(\S.*)/gm;
/** The longest command that is followed to its program. */
export const COMMAND_CHARACTERS = 4_096;

export const procfileOf = (facts: Facts): readonly { readonly name: string; readonly command: string }[] =>
  [...(textOf(facts, 'Procfile') ?? '').matchAll(ENTRY)]
    .filter(([line]) => line.length <= COMMAND_CHARACTERS)
    .map(([, name = '', rest = '']) => ({ name, command: rest.trim() }));

export const procfileCommand = (facts: Facts, name: string): string | undefined =>
  procfileOf(facts).find((one) => one.name === name)?.command;
