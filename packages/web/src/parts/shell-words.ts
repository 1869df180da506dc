/** One word of a shell's command line. */
export const quoted = (word: string): string =>
  /^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`;

/** A line that has `--fleet` already stays: there it means the whole fleet. */
export const inFleet = (line: string, directory = '/etc/idunn'): string =>
  directory === '/etc/idunn' || line.includes(' --fleet')
    ? line
    : line.replace(/^idunn/, () => `idunn --fleet ${quoted(directory)}`);
