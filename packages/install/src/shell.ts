/** Quotes any text as one POSIX shell word. */
export const shellQuoted = (word: string): string => `'${word.replaceAll("'", "'\\''")}'`;

/** A command line that a POSIX shell splits into exactly these words. */
export const shellLine = (words: readonly string[]): string =>
  words.map((word) => (/^[\w@:,./+-][\w@:,./+=-]*$/.test(word) ? word : shellQuoted(word))).join(' ');
