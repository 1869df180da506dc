// Searches the source text for corrections to try. None reaches the recipe or binding unless a start confirms it.
import type { TrialStart } from './model.ts';

const NAME = /\b[A-Z][A-Z0-9_]{2,63}\b/g;
const LINE_CHARACTERS = 400;
const NOT_THE_APP = /(?:^|\/)(?:tests?|__tests__|spec|e2e)\/|[._-](?:test|spec)\.|(?:^|\/)test_/;

/** The lines of the repository that hold the text. */
export const linesWith = ({ facts }: TrialStart, part: string): readonly string[] =>
  facts.texts
    .filter(({ path, text }) => text.includes(part) && !NOT_THE_APP.test(path))
    .flatMap(({ text }) => text.split('\n'))
    .filter((line) => line.length <= LINE_CHARACTERS && line.includes(part));

/** The names in these lines that look like variables. Quoted ones come first, since the others are often constants. */
export function variableNamesIn(lines: readonly string[], wanted: RegExp): readonly string[] {
  const found = lines.flatMap((line) =>
    [...line.matchAll(NAME)].map(({ 0: name, index }) => ({ name, isQuoted: /["'.{]/.test(line[index - 1] ?? '') })),
  );
  const names = found.toSorted((a, b) => +b.isQuoted - +a.isQuoted).map(({ name }) => name);
  return [...new Set(names)].filter((name) => wanted.test(name));
}

/** The likely prefix of the app's variables, as libraries such as Viper and envconfig use one. */
export const prefixOf = ({ recipe }: TrialStart): string => recipe.target.toUpperCase().replaceAll('-', '_');
