import { type Facts, textOf } from '../facts.ts';

export interface ProcfileEntry {
  readonly name: string;
  readonly command: string;
  readonly because: string;
}

const ENTRY = /^[ \t]*([\w-]+):[ \t]*(\S.*?)\s*$/gm;

export const procfileOf = (facts: Facts): readonly ProcfileEntry[] =>
  [...(textOf(facts, 'Procfile') ?? '').matchAll(ENTRY)].map(([, name = '', command = '']) => ({
    name,
    command,
    because: `Procfile says "${name}: ${command}"`,
  }));

export const procfileEntry = (facts: Facts, name: string): ProcfileEntry | null =>
  procfileOf(facts).find((one) => one.name === name) ?? null;
