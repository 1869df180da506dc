import { posix } from 'node:path';
import { type Facts, isTracked } from '../facts.ts';
import type { Follow } from '../stacks/stack.ts';
import { plainWords } from './split-command.ts';
import { START_DEFAULTS, type Started } from './started.ts';

/** Everything up to the last `&&` or `;` outside quotes, and the command after it. */
const LAST_COMMAND = /^((?:'[^']*'|"[^"]*"|[^'"])*(?:&&|;)\s*)?([^]*)$/;
export const VARIABLE = /\$(?:\w+|\{\w+(?::?-[^}$]*)?\})/g;
/** Such a variable expands to any number of interpreter flags. */
const FLAGS = /^\$\{?\w*(?:OPTS|OPTIONS|FLAGS|ARGS)\b/;
const MASK = /-%flags(\d+)%|%word(\d+)%/g;

/** The arguments that start a program in a shell. Paths are relative to the app's directory. */
const shellWords = ({ service: { interpreter, interpreterArgs = [], module, path }, args }: Started): string[] => [
  ...(interpreter === null ? [`./${path}`] : [interpreter, ...interpreterArgs, module ?? path ?? '']),
  ...args,
];

/**
 * Wraps a command line from `file` that needs a shell as `sh -c LINE FILE`. The shell runs the last command with
 * `exec`, so that Idunn can verify that program. FILE is only the shell's `$0`, and the recipe's `path`.
 * `follow` finds the program that a command ends up running. Returns `null` if the last command has none.
 */
export function shellLine(facts: Facts, command: string, file: string, follow: Follow): Started | null {
  const [, before = '', last = ''] = LAST_COMMAND.exec(command.trim().replace(/;$/, '')) ?? [];
  // Only one `cd` is supported, at the start of the line, and only into a folder without its own package.json.
  const [entered = '', folder] = /^cd ([\w./-]+) *&& */.exec(before) ?? [];
  const inFolder = (word: string): string => posix.join(folder ?? '.', word);
  if (/(?:^|[;&]\s*)cd\s/.test(before.slice(entered.length))) return null;
  if (folder !== undefined && !/^(?:\w+=\S* )*(?:node|npx) /.test(last)) return null;
  if (folder !== undefined && isTracked(facts, inFolder('package.json'))) return null;

  // Variables are masked so that the command can be parsed as plain words. `unmasked` restores them.
  const variables: string[] = [];
  const masked = last.replaceAll(
    VARIABLE,
    (one) => `${FLAGS.test(one) ? '-%flags' : '%word'}${variables.push(one) - 1}%`,
  );
  const line = plainWords(masked);
  const inner =
    line &&
    follow({
      ...line,
      argv: line.argv.map((word, at) =>
        folder !== undefined && at === 1 && line.argv[0] === 'node' ? inFolder(word) : word,
      ),
    });
  if (inner === null || inner.service.artifact !== 'app') return null;
  const { path, interpreter, module, becomes } = inner.service;
  if ([path, interpreter, module].some((word) => word?.includes('%word'))) return null;

  const unmasked = (word: string): string =>
    quotedWord(word)
      .replaceAll(MASK, (_, flags, one) => (flags === undefined ? `"${variables[one]}"` : `${variables[flags]}`))
      .replaceAll(/\{(port|host)\}/g, (_, name) => (name === 'port' ? '"$PORT"' : `"\${HOST:-127.0.0.1}"`));
  const assignments = inner.variables.map(([name, value]) => `${name}=${unmasked(value)} `).join('');
  // The build puts a compiled program at another path, so the earlier commands of the line need that path too.
  const earlier = before.replaceAll(/(?<=^|&& *|; *)[\w./-]+/g, (program) => {
    const built = follow({ argv: [program], variables: [] });
    return built?.language && built.service.interpreter === null ? `./${built.service.path}` : program;
  });

  const words = shellWords(inner).map((word) =>
    folder !== undefined && word === path ? `"$OLDPWD"/${unmasked(word)}` : unmasked(word),
  );
  const script = `${earlier}${assignments}exec ${words.join(' ')}`;
  const turnsInto = becomes ?? { path, interpreter, ...(module === undefined ? {} : { module }) };
  return { ...inner, service: { ...shell(script, file), becomes: turnsInto }, args: [], variables: [] };
}

/** Removes the first command of the start line if it is the release command. */
export function withoutCommand(started: Started, release: Started): Started {
  const [flag, line = ''] = started.service.interpreterArgs ?? [];
  const [first = ''] = /^.*? && /.exec(line) ?? [];
  const normalized = (command: string): string => command.replaceAll(/(?<=^python)3| --no-?input| && $/g, '');
  if (flag !== '-c' || normalized(first) !== normalized(shellWords(release).join(' '))) return started;
  return { ...started, service: { ...started.service, interpreterArgs: [flag, line.slice(first.length)] } };
}

/**
 * Runs the line unchanged, for a line whose program is unknown. Idunn then verifies the shell's process. So the shell
 * must keep running, and `exit` stops it from replacing itself with the last command.
 */
export const wholeShellLine = (command: string, file: string): Started => ({
  ...START_DEFAULTS,
  service: shell(`${command}\nexit`, file),
  args: [],
  language: null,
  several: 'a shell stays beside what it starts',
});

const shell = (script: string, path: string): Started['service'] => ({
  artifact: 'app',
  path,
  interpreter: 'sh',
  interpreterArgs: ['-c', script],
});

/** Quotes a word for the shell. Masks and placeholders stay outside the quotes. */
export const quotedWord = (word: string): string =>
  word === '' ? "''" : word.replaceAll(/[^\w@%+=:,./{}-]+/g, (part) => `'${part.replaceAll("'", `'\\''`)}'`);
