import { type Facts, textOf } from '../facts.ts';

/** Names of the packages that requirements.txt wants. */
export const needed = (facts: Facts): readonly string[] =>
  (textOf(facts, 'requirements.txt') ?? '')
    .split('\n')
    .map((line) => /^([A-Za-z0-9][A-Za-z0-9._-]*)/.exec(line.trim())?.[1]?.toLowerCase() ?? '')
    .filter((name) => name !== '');
