/** A command split as a shell would split it, with its leading variable assignments. */
export interface CommandLine {
  readonly argv: readonly string[];
  readonly variables: readonly (readonly [name: string, value: string])[];
}

/** Shell variables that Idunn fills in, and therefore converts to placeholders. */
const FILLED = /\$(?:\{(PORT|HOST)(?::?-[^}]*)?\}|(PORT|HOST)\b)/g;
const PLACEHOLDER = /\{(?:port|host|state|state-root)\}/g;
const QUOTED = /'([^']*)'|"([^"]*)"/g;

/** Splits a command into arguments. `null` for a command that needs a shell. `$PORT` becomes `{port}`. */
export function plainWords(command: string): CommandLine | null {
  const filled = command.trim().replaceAll(FILLED, (_, braced, bare) => `{${String(braced ?? bare).toLowerCase()}}`);
  const unquoted = filled.replaceAll(/'[^']*'/g, '').replaceAll(PLACEHOLDER, '');
  // Expansions also work inside double quotes. Operators and globs work only outside all quotes.
  if (/[$`\\]/.test(unquoted) || /[|&;<>()"'*?[\]#~{}!\n]/.test(unquoted.replaceAll(QUOTED, ''))) return null;
  const words = (filled.match(/(?:'[^']*'|"[^"]*"|[^\s'"])+/g) ?? []).map((word) =>
    word.replaceAll(QUOTED, (_, single, double) => String(single ?? double)),
  );
  return withoutVariables(words);
}

/** Separates the `NAME=value` assignments before the program, which set its environment. */
export function withoutVariables(words: readonly string[]): CommandLine | null {
  const programIndex = words.findIndex((word) => !/^[A-Za-z_][A-Za-z0-9_]*=/.test(word));
  if (programIndex === -1) return null;
  const variables = words.slice(0, programIndex).map((word): [string, string] => {
    const at = word.indexOf('=');
    return [word.slice(0, at), word.slice(at + 1)];
  });
  return { argv: words.slice(programIndex), variables };
}
