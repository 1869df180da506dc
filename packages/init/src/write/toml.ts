import { GUESS_MARK } from '@idunn/kernel';
import type { ProposedArgument } from '../model.ts';

/** Quotes a TOML string. JSON's escapes are valid in TOML. */
export const quoted = (text: string): string => JSON.stringify(text).replaceAll('\u007f', '\\u007f');

export const wordOf = (word: ProposedArgument): string =>
  typeof word === 'string' ? quoted(word) : `{ slot = ${quoted(word.slot)} }`;

export const listOf = (words: readonly ProposedArgument[]): string => `[${words.map(wordOf).join(', ')}]`;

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

/** Formats a table key, unquoted if TOML allows that. */
export const keyOf = (name: string): string => (/^[A-Za-z0-9_-]+$/.test(name) ? name : quoted(name));
