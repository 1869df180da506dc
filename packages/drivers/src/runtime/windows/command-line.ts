/** The limit of `CreateProcess`, in UTF-16 units including the terminating zero. */
const COMMAND_LINE_LIMIT = 32_767;

/** Quotes an argument so that the C runtime and `CommandLineToArgvW` parse it back unchanged. */
function quoted(word: string): string {
  if (/^[^\s"]+$/.test(word)) return word;
  // Backslashes count double only before a quote, the closing one included.
  return `"${word.replace(/(\\*)("|$)/g, '$1$1$2').replaceAll('"', '\\"')}"`;
}

export const commandLine = (argv: readonly string[]): string => argv.map(quoted).join(' ');

/** Why Windows cannot start this command unchanged; `null` if it can. */
export function unstartable(argv: readonly string[], environment: Readonly<Record<string, string>>): string | null {
  // Windows hands such a file to cmd.exe, which reads the arguments as commands.
  if (/\.(?:bat|cmd)[. ]*$/i.test(argv[0] ?? '')) return 'it is a batch file, and Idunn starts no shell';
  if (commandLine(argv).length >= COMMAND_LINE_LIMIT) return `its words have ${COMMAND_LINE_LIMIT} characters or more`;
  if ([...argv, ...Object.values(environment)].some((word) => word.includes('\0'))) return 'a word holds a zero byte';
  const names = Object.keys(environment).map((name) => name.toUpperCase());
  const twice = names.find((name, index) => names.indexOf(name) !== index);
  return twice === undefined ? null : `its environment names ${twice} twice, and Windows ignores the case of a name`;
}

/** `NAME=VALUE` in the order of the names, whatever their case, as `CreateProcess` wants them. */
export function environmentBlock(environment: Readonly<Record<string, string>>): string {
  const names = Object.keys(environment).toSorted((one, other) => (one.toUpperCase() < other.toUpperCase() ? -1 : 1));
  return `${names.map((name) => `${name}=${environment[name]}`).join('\0')}\0\0`;
}
