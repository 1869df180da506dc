import { type Facts, textOf } from '../facts.ts';

export interface ProcfileEntry {
  readonly name: string;
  readonly command: string;
  readonly because: string;
}

const ENTRY = /^[ \t]*([\w-]+):[ \t]*(\S.*)/gm;
/** The longest command that is followed to its program. */
export const COMMAND_CHARACTERS = 4_096;

export const procfileOf = (facts: Facts): readonly ProcfileEntry[] =>
  [...(textOf(facts, 'Procfile') ?? '').matchAll(ENTRY)]
    .filter(([line]) => line.length <= COMMAND_CHARACTERS)
    .map(([, name = '', rest = '']) => ({
      name,
      command: rest.trim(),
      because: `Procfile says "${name}: ${rest.trim()}"`,
    }));

export const procfileEntry = (facts: Facts, name: string): ProcfileEntry | null =>
  procfileOf(facts).find((one) => one.name === name) ?? null;
