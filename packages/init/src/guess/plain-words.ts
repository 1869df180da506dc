/** A command as a shell would take it apart, with the variables that stand before it. */
export interface CommandLine {
  readonly argv: readonly string[];
  readonly variables: readonly (readonly [name: string, value: string])[];
}

/** What people leave to the shell and Idunn fills in, as placeholders. */
const FILLED = /\$(?:\{(PORT|HOST)(?::?-[^}]*)?\}|(PORT|HOST)\b)/g;
const PLACEHOLDER = /\{(?:port|host|state|state-root)\}/g;
const QUOTED = /'([^']*)'|"([^"]*)"/g;

/** A command as words; `null` for one that needs a shell. `$PORT` becomes `{port}`. */
export function plainWords(command: string): CommandLine | null {
  const filled = command.trim().replaceAll(FILLED, (_, braced, bare) => `{${String(braced ?? bare).toLowerCase()}}`);
  const unquoted = filled.replaceAll(/'[^']*'/g, '').replaceAll(PLACEHOLDER, '');
  if (/[$`\\]/.test(unquoted) || /[|&;<>()"'*?[\]#~{}!\n]/.test(unquoted.replaceAll(QUOTED, ''))) return null;
  const words = (filled.match(/(?:'[^']*'|"[^"]*"|[^\s'"])+/g) ?? []).map((word) =>
    word.replaceAll(QUOTED, (_, single, double) => String(single ?? double)),
  );
  return withoutVariables(words);
}

/** `NAME=value` in front of the program is said to its environment. */
export function withoutVariables(words: readonly string[]): CommandLine | null {
  const begin = words.findIndex((word) => !/^[A-Za-z_][A-Za-z0-9_]*=/.test(word));
  if (begin === -1) return null;
  const variables = words.slice(0, begin).map((word): [string, string] => {
    const at = word.indexOf('=');
    return [word.slice(0, at), word.slice(at + 1)];
  });
  return { argv: words.slice(begin), variables };
}
