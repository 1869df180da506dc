// Reads a value of an env file by the quoting and expansion rules of the tool that the file was written for.

import type { EnvFormat } from './names.ts';

/** The context that a value's reader gets from the file parser. */
export interface Assignment {
  /** Marks the assignment as unreadable. */
  fault(why: string): '';
  /** Notes that another tool would read the value differently. */
  doubt(why: string): void;
  /** The value that an earlier line assigned to a variable. Records a fault if there is none. */
  variable(name: string): string;
  isSet(name: string): boolean;
}

/** `rest` is the file from just after the `=`. `null`: a quote is never closed. */
type ValueReader = (rest: string, at: Assignment) => { readonly length: number; readonly value: string } | null;
type Decode = (text: string, at: Assignment) => string;
/** A pattern for the value. Its single group is passed to `Decode`. */
type Form = readonly [RegExp, Decode];

const COMMAND = 'it has a command, which Idunn does not run';
const SUBSTITUTION = 'it has a substitution, which Idunn does not make';
const DOUBLE = /^[ \t]*"((?:\\.|[^"\\])*)"/s;
const SINGLE_WITH_ESCAPES = /^[ \t]*'((?:\\.|[^'\\])*)'/s;
/** The rest of the line, unless it begins with a quote. */
const BARE = /^(?![ \t]*["'])([^\n]*)/;
const CONTROLS: Readonly<Record<string, string>> = { a: '\x07', b: '\b', f: '\f', n: '\n', r: '\r', t: '\t', v: '\v' };

const asItIs: Decode = (text) => text;
const lineBreaks: Decode = (text) => text.replaceAll('\\n', '\n').replaceAll('\\r', '\r');
const before = (comment: RegExp, text: string): string => (text.split(comment, 1)[0] ?? '').trim();

const firstOf =
  (...forms: readonly Form[]): ValueReader =>
  (rest, at) => {
    for (const [pattern, decode] of forms) {
      const found = pattern.exec(rest);
      if (found !== null) return { length: found[0].length, value: decode(found[1] ?? '', at) };
    }
    return null;
  };

/** Replaces each match of `special`, which is a backslash escape, a reference or a command. */
const replacing =
  (special: RegExp, escaped: (sequence: string, at: Assignment) => string = asItIs): Decode =>
  (text, at) =>
    text.replaceAll(special, (found) => {
      if (found.startsWith('\\')) return escaped(found.slice(1), at);
      if (found === '$$') return '$';
      if (found === '$(' || found.startsWith('`')) return at.fault(COMMAND);
      const name = /^\$(?:\w+|\{\w+\})$/.test(found) ? found.replaceAll(/\W/g, '') : null;
      return name === null ? at.fault(SUBSTITUTION) : at.variable(name);
    });

const controlOrItself = (letter: string): string => CONTROLS[letter] ?? letter;

/** compose-spec/compose-go, dotenv/parser.go. */
const composeBare = replacing(/\$(?:\$|[A-Za-z_]\w*|\{\w*\}?)/g);
const composeDouble = replacing(/\\(?:[abfnrtv$"\\]|0[0-7]{3})|\$(?:\$|[A-Za-z_]\w*|\{\w*\}?)/g, (sequence) =>
  sequence.startsWith('0') ? String.fromCodePoint(Number.parseInt(sequence, 8)) : controlOrItself(sequence),
);
const compose = firstOf(
  [DOUBLE, composeDouble],
  [SINGLE_WITH_ESCAPES, (text) => text.replaceAll(/\\./gs, (pair) => (pair === "\\'" ? "'" : pair))],
  [BARE, (text, at) => composeBare(before(/ #/, text.trim()), at)],
);

/** docker/cli, pkg/kvfile. Quotes, spaces and `#` belong to the value. Kamal writes such files on its servers. */
const docker = firstOf([/^([^\n]*)/, asItIs]);

/** Node's dotenv, which expands nothing. */
const dotenv = firstOf(
  [DOUBLE, lineBreaks],
  [SINGLE_WITH_ESCAPES, asItIs],
  [/^[ \t]*`([^`]*)`/, asItIs],
  [BARE, (text) => before(/#/, text)],
);

/** Ruby's dotenv 3, which reads .kamal/secrets. It keeps `\n` between double quotes as two characters. */
const ruby: Decode = (text, at) =>
  text.replaceAll(/\\([^$])/g, '$1').replaceAll(/\\?\$(?:\(|\{?(\w*)\}?)/g, (found, name?: string) => {
    if (found.startsWith('\\')) return found.slice(1);
    if (name === undefined) return at.fault(COMMAND);
    if (found.includes('{') && !found.endsWith('}')) return at.fault(SUBSTITUTION);
    return name === '' ? found : at.variable(name);
  });
const kamal = firstOf(
  [DOUBLE, (text, at) => ruby(text.replaceAll(/\\(?=[nr])/g, '\\\\'), at)],
  [SINGLE_WITH_ESCAPES, asItIs],
  [BARE, (text, at) => ruby(before(/#/, text), at)],
);

/** A value made of adjacent pieces. Each has single quotes, double quotes or none. */
const joined =
  (piece: RegExp, double: Decode, bare: Decode): ValueReader =>
  (rest, at) => {
    const pieces = [...rest.matchAll(piece)];
    const length = pieces.reduce((sum, [all]) => sum + all.length, 0);
    const texts = pieces.map(([, single, inDouble, other = '']) =>
      inDouble === undefined ? (single ?? bare(other, at)) : double(inDouble, at),
    );
    return /["']/.test(rest.charAt(length)) ? null : { length, value: texts.join('') };
  };

const continued = (character: string): string => (character === '\n' ? '' : character);
/** `$$` is the shell's process id, and `$'…'` has escapes of its own. Both count as substitutions. */
const shell = joined(
  /'([^']*)'|"((?:\\.|[^"\\])*)"|((?:\$['"]|\\.|[^\s"'\\;&|<>)])+)/gsy,
  replacing(/\\["$\\`\n]|`|\$(?:\(|\w*\\\n|\w+|\{\w*\}?|[!#*?@-]|(?=\$))/g, continued),
  replacing(/\\.|`|\$(?:\(|\w*\\\n|\w+|\{\w*\}?|[!#*?@'"-]|(?=\$))|^~/gs, continued),
);

/** systemd.exec(5), EnvironmentFile=. A comment needs a line of its own. */
const systemd = joined(
  /[ \t]*(?:'([^']*)'|"((?:\\.|[^"\\])*)"|((?:\\.|[^\s"'\\])(?:[ \t]*(?:\\.|[^\s\\]))*))/gsy,
  replacing(/\\["$\\`\n]/g, continued),
  replacing(/\\./gs, continued),
);

/** Dokku's `config:export`. Its format `envfile` follows joho/godotenv, and `exports` and `shell` follow the shell. */
const godotenv = replacing(/\\.|\$(?:[A-Z0-9_]+|\{\w*\}?)/gs, (one) => (/[nr]/.test(one) ? controlOrItself(one) : one));
const dokku: ValueReader = (rest, at) => firstOf([DOUBLE, godotenv])(rest, at) ?? shell(rest, at);

/**
 * Matches a value that is nothing but a reference or a command. Imported as text, it would be useless, and would
 * replace the secret that it refers to.
 */
const ONLY_A_REFERENCE = /^\$(?:[A-Z_][A-Z0-9_]*|\{[A-Za-z_]\w*\}|\((?:[^()]|\([^()]*\))+\))$/s;
const FOR_SOME_TOOLS = 'its $ or ` is a reference or a command for some tools, and text for others';
/**
 * Rejects a value that is clearly a reference. Any other `$` is kept as text, because it is more often part of a
 * password or a hash. An ambiguous value gets a doubt, which the import reports.
 */
const withoutReference: Decode = (text, at) => {
  const namesEarlierLine = [...text.matchAll(/\$\{?(\w+)/g)].some(([, name = '']) => at.isSet(name));
  if (namesEarlierLine || ONLY_A_REFERENCE.test(text.trim())) return at.fault(FOR_SOME_TOOLS);
  if (/^`[^`]+`$|\$[{(]/.test(text.trim())) at.doubt(FOR_SOME_TOOLS);
  return text;
};

const commonDouble: Decode = (text, at) => {
  withoutReference(text.replaceAll(/\\./gs, '.'), at);
  return text.replaceAll(/\\(.)/g, (pair, one: string) => {
    if (/[!`]/.test(one)) at.doubt('Dokku drops the backslash before ! and `, and other tools keep it');
    return /["$\\nrt]/.test(one) ? controlOrItself(one) : pair;
  });
};

/** For a file of unknown origin: the rules that most tools share. Only a shell can have written `'\''`. */
export const commonReader: ValueReader = firstOf(
  [DOUBLE, commonDouble],
  [/^[ \t]*'([^']*(?:'\\''[^']*)*)'/, (text) => text.replaceAll("'\\''", "'")],
  [/^[ \t]*(`[^`]*`)/, (text, at) => withoutReference(text, at).slice(1, -1)],
  [BARE, (text, at) => withoutReference(before(/\s#/, text), at)],
);

/** `vercel env pull` escapes only line breaks, not even quotes. Lines that people added follow the common rules. */
const vercel: ValueReader = (rest, at) =>
  firstOf([/^"([^\n]*)"(?=\n|$)/, lineBreaks])(rest, at) ?? commonReader(rest, at);

const READERS = { compose, docker, dokku, dotenv, kamal, shell, systemd, vercel };
export const readerOf = (format: EnvFormat): ValueReader => READERS[format];
