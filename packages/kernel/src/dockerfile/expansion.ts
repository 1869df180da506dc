import { DockerfileFault, type Instruction } from './instructions.ts';

export type Variables = ReadonlyMap<string, string>;

const VARIABLE = /\\([$\\])|\$(\w+)|\$\{(\w+)(?:(:?)([-+?])((?:[^{}]|\{[^{}]*\})*))?\}/g;
/** `${A/old/new}`, `${A//old/new}`, `${A#prefix}` and `${A%suffix}`, without wildcards. */
const EDIT = /\$\{(\w+)(\/\/?|##?|%%?)((?:\\.|[^\\/{}*?$])+)(?:\/([^{}$]*))?\}/g;
/** How many characters expansion may add to one text. Without a limit, each line could double a value. */
const EXPANSION_CHARACTERS = 65_536;
const TOO_LONG = `its variables expand to more than ${EXPANSION_CHARACTERS} characters`;
const WORD = /(?:"(?:[^"\\]|\\.)*"|'[^']*'|\$\{[^}]*\}|\\.|\S)+/g;
const PART = /"((?:[^"\\]|\\.)*)"|'([^']*)'|\\(.)|(?:\$\{(?:[^{}]|\{[^{}]*\})*\}|[^"'\\])+/g;

const FORMS = new RegExp(`${VARIABLE.source}|${EDIT.source}`, 'g');

/** Replaces `$A`, `${A}`, `${A:-default}`, `${A:+other}` and plain edits. Quotes stay, and so does any other form. */
export const expand = (text: string, variables: Variables, line = 1): string =>
  text.replaceAll(
    FORMS,
    (_all: string, ...[escaped, bare, braced, colon, sign, word = '', name, ...edit]: (string | undefined)[]) => {
      if (escaped !== undefined) return escaped;
      if (name !== undefined) return edited(variables.get(name) ?? '', edit, line);
      const value = variables.get(bare ?? braced ?? '');
      const isSet = value !== undefined && (colon === '' || value !== '');
      if (sign === '+') return isSet ? expand(word, variables, line) : '';
      return sign === '-' && !isSet ? expand(word, variables, line) : (value ?? '');
    },
  );

function edited(
  value: string,
  [operator = '', written = '', newText = '']: readonly (string | undefined)[],
  line: number,
): string {
  const part = written.replaceAll(/\\(.)/g, '$1');
  if (operator.startsWith('#')) return value.startsWith(part) ? value.slice(part.length) : value;
  if (operator.startsWith('%')) return value.endsWith(part) ? value.slice(0, -part.length) : value;
  const pieces = value.split(part);
  if (pieces.length * newText.length > EXPANSION_CHARACTERS) throw new DockerfileFault(line, TOO_LONG);
  return operator === '/' ? value.replace(part, () => newText) : pieces.join(newText);
}

/** The words of a text, without their quotes and with their variables replaced. Throws a `DockerfileFault`. */
export function expandWords(text: string, variables: Variables, line = 1): readonly string[] {
  const added = [...text.matchAll(/\$\{?(\w+)/g)].map(([, name = '']) => variables.get(name)?.length ?? 0);
  if (added.reduce((sum, one) => sum + one, 0) > EXPANSION_CHARACTERS) throw new DockerfileFault(line, TOO_LONG);
  return (text.match(WORD) ?? []).map((word) =>
    word.replaceAll(PART, (all: string, ...[double, single, escaped]: (string | undefined)[]) => {
      return single ?? escaped ?? expand(double?.replaceAll('\\"', '"') ?? all, variables, line);
    }),
  );
}

/** What an `ARG` or `ENV` sets. An `ARG` without a default has the value `null`. */
export function assignments(
  { keyword, text, line }: Pick<Instruction, 'keyword' | 'text'> & { readonly line?: number },
  variables: Variables,
): readonly (readonly [name: string, value: string | null])[] {
  const words = expandWords(text, variables, line);
  const [first = '', ...rest] = words;
  if (keyword === 'ENV' && !first.includes('=')) return [[first, rest.join(' ')]];
  return words.map((word) => {
    const at = word.indexOf('=');
    return at === -1 ? [word, null] : [word.slice(0, at), word.slice(at + 1)];
  });
}
