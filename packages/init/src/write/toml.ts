import { inline } from '@idunn/config/toml';
import { GUESS_MARK } from '@idunn/kernel';
import type { ProposedArgument } from '../model.ts';

export const listOf = (words: readonly ProposedArgument[]): string => inline(words);

/** Joins the lines of a paragraph, omitting absent ones. */
export const lines = (...all: readonly (string | false | null | undefined)[]): string => all.filter(Boolean).join('\n');

/** A key with its value, below its explanation. Empty if the value is absent or has no items. */
export function setting(key: string, value: string | number | object | null | undefined, explanation?: string): string {
  const isAbsent = value === undefined || (typeof value === 'object' && Object.keys(value ?? {}).length === 0);
  return isAbsent ? '' : lines(explanation && comment(explanation), `${key} = ${inline(value)}`);
}

/** Formats text as a comment, with `#` at the start of each line. */
export const comment = (text: string): string =>
  text
    .split('\n')
    .map((line) => `# ${line}`.trimEnd())
    .join('\n');

/** The line that marks what follows as a guess. Empty without a suspicion. */
export const guessLine = (evidence: string | undefined): readonly string[] =>
  evidence === undefined ? [] : [`${GUESS_MARK} ${evidence.replaceAll('\n', ' ')}`];

/** Joins the paragraphs of a file, omitting empty ones. */
export const paragraphs = (parts: readonly (string | null)[]): string =>
  `${parts.filter((part) => part !== null && part !== '').join('\n\n')}\n`;
