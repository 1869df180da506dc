/** Quotes one argument for a shell command line. */
export const quoted = (word: string): string =>
  /^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`;

/**
 * Adds the fleet's directory to a command. A line that already has `--fleet` is unchanged, because there it means the
 * whole fleet.
 */
export const inFleet = (line: string, directory = '/etc/idunn'): string =>
  directory === '/etc/idunn' || line.includes(' --fleet')
    ? line
    : line.replace(/^idunn/, () => `idunn --fleet ${quoted(directory)}`);
