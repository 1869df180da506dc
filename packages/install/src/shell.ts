/** One word of a POSIX shell, whatever it holds. */
export const shellQuoted = (word: string): string => `'${word.replaceAll("'", "'\\''")}'`;

/** A line of which a POSIX shell makes exactly these words. */
export const shellLine = (words: readonly string[]): string =>
  words.map((word) => (/^[\w@:,./+-][\w@:,./+=-]*$/.test(word) ? word : shellQuoted(word))).join(' ');
