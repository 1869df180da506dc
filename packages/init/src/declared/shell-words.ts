// Splits and expands the words of a shell script, and evaluates `test`, for shell.ts and run-line.ts.

import { COMMAND_CHARACTERS } from '../guess/procfile.ts';

/** A shell's variables and positional arguments. A value with `$` in it is known only when the app runs. */
export interface ShellScope {
  readonly values: Map<string, string>;
  args: readonly string[];
}

export const UNKNOWN = '$?';
export const isUnknown = (word: string): boolean => /\$(?!\{?(?:PORT|HOST)\b)/.test(word);

// Each closing quote or bracket is optional in these patterns, so that a malformed script causes no backtracking.
const INNER = String.raw`\$\((?:[^()]|\((?:[^()]|\([^()]*\)?)*\)?)*\)?|\$\{(?:[^{}]|\{[^{}]*\}?)*\}?|\x60[^\x60]*\x60?`;
const PIECE = String.raw`'([^']*)'?|"((?:${INNER}|\\.|[^"])*)"?|\\(.)|((?:${INNER}|[^\s'"\\;&|<>()])+)`;
const TOKEN = new RegExp(String.raw`#.*|&&|\|\||;;|[\d&]?[<>]+&?|[;&|()\n]|(?:${PIECE})+`, 'g');
const HERE_DOCUMENT = /<<-? ?["']?([A-Za-z_]\w*)["']?(.*)\n(?:[^]*?^[ \t]*\1$|[^]*)/gm;

export const tokensOf = (text: string): readonly string[] =>
  (
    text
      .replaceAll(/\r|\\\r?\n/g, '')
      .replaceAll(HERE_DOCUMENT, '< text$2')
      .match(TOKEN) ?? []
  ).filter((one) => !one.startsWith('#'));

/** The words that a token expands to. A variable that nothing sets expands to `unset`. */
export function wordsIn(token: string, scope: ShellScope, unset = UNKNOWN): readonly string[] {
  if (/^"?\$\{?@\}?"?$/.test(token)) return scope.args;
  const isOneWord = /^\w+=|["']/.test(token);
  const word = token.replaceAll(new RegExp(PIECE, 'g'), (_, single, double, escaped, bare) => {
    return single ?? escaped ?? expand(double ?? bare, scope, unset);
  });
  if (word.length > COMMAND_CHARACTERS) return [UNKNOWN];
  return isOneWord ? [word] : word.split(/\s+/).filter((one) => one !== '');
}

function expand(text: string, scope: ShellScope, unset: string): string {
  const { values, args } = scope;
  return text.replaceAll(new RegExp(String.raw`\\(["\\])|${INNER}|\$(?:\w+|[@*#?!$])`, 'g'), (all, escaped) => {
    // A service never runs as root, so a script that asks for its uid gets an ordinary one.
    if (/^\$\(id -u\)$|^\$\{?EUID\}?$/.test(all)) return '1000';
    if (/^\$\(dirname [- "]*\$\{?(?:0|BASH_SOURCE)[^/]*$/.test(all))
      return values.get('0')?.replace(/\/[^/]*$/, '') ?? '.';

    const [, name, colon, sign, operand = ''] = /^\$\{?(\w+|[@*#])(?:(:?)([-=+?])(.*)\}|\}?)$/.exec(all) ?? [];
    if (name === undefined) return escaped ?? UNKNOWN;
    const positional = name === '#' ? `${args.length}` : /^[@*]$/.test(name) ? args.join(' ') : args[Number(name) - 1];
    const value = values.get(name) ?? positional;
    const isSet = value !== undefined && (colon === '' || value !== '');
    // An unset positional argument or list of options, such as `$JAVA_OPTS`, is assumed to be empty.
    if (sign === undefined || sign === '?') return value ?? (/^\d|OPT(?:ION)?S$|ARGS$|FLAGS$/.test(name) ? '' : unset);
    const fallback = expand(operand.replaceAll(/["']/g, ''), scope, unset);
    if (sign === '=' && !isSet) values.set(name, fallback);
    return sign === '+' ? (isSet ? fallback : '') : isSet ? value : fallback;
  });
}

/** Evaluates the arguments of the shell's `test`. `null` if the result is known only at run time. */
export function holds(words: readonly string[]): boolean | null {
  const [left = '', operator = '', right = ''] = words;
  const and = words.indexOf('-a', 1);
  if (and > 0) return both(holds(words.slice(0, and)), holds(words.slice(and + 1)));
  if (left === '!') return not(holds(words.slice(1)));
  if (words.length > 3 || words.some((word) => /[$*]/.test(word))) return null;
  if (words.length < 2) return left !== '';
  if (left === '-n' || left === '-z') return (operator === '') === (left === '-z');
  if (/^(?:[!=]?=|-eq|-ne)$/.test(operator)) return (left === right) !== /!|ne/.test(operator);
  return operator === '-gt' ? Number(left) > Number(right) : null;
}

export const not = (value: boolean | null): boolean | null => (value === null ? null : !value);
/** A three-valued AND, in which `null` means unknown. */
export const both = (one: boolean | null, other: boolean | null): boolean | null =>
  one === false || other === false ? false : one && other;
