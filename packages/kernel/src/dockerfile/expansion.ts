export type Variables = ReadonlyMap<string, string>;

const VARIABLE = /\\([$\\])|\$(\w+)|\$\{(\w+)(?:(:?)([-+?])((?:[^{}]|\{[^{}]*\})*))?\}/g;
const WORD = /(?:"(?:[^"\\]|\\.)*"|'[^']*'|\$\{[^}]*\}|\\.|\S)+/g;
const PART = /"((?:[^"\\]|\\.)*)"|'([^']*)'|\\(.)|(?:\$\{(?:[^{}]|\{[^{}]*\})*\}|[^"'\\])+/g;

/** Replaces `$A`, `${A}`, `${A:-default}` and `${A:+other}`. Quotes stay, and so does any other form. */
export const expand = (text: string, variables: Variables): string =>
  text.replaceAll(
    VARIABLE,
    (_all: string, ...[escaped, bare, braced, colon, sign, word = '']: (string | undefined)[]) => {
      if (escaped !== undefined) return escaped;
      const value = variables.get(bare ?? braced ?? '');
      const isSet = value !== undefined && (colon === '' || value !== '');
      if (sign === '+') return isSet ? expand(word, variables) : '';
      return sign === '-' && !isSet ? expand(word, variables) : (value ?? '');
    },
  );

/** The words of a text, without their quotes and with their variables replaced. */
export const expandWords = (text: string, variables: Variables): readonly string[] =>
  (text.match(WORD) ?? []).map((word) =>
    word.replaceAll(PART, (all: string, ...[double, single, escaped]: (string | undefined)[]) => {
      return single ?? escaped ?? expand(double?.replaceAll('\\"', '"') ?? all, variables);
    }),
  );

/** What an `ARG` or `ENV` sets. An `ARG` without a default has the value `null`. */
export function assignments(
  { keyword, text }: { readonly keyword: string; readonly text: string },
  variables: Variables,
): readonly (readonly [name: string, value: string | null])[] {
  const words = expandWords(text, variables);
  const [first = '', ...rest] = words;
  if (keyword === 'ENV' && !first.includes('=')) return [[first, rest.join(' ')]];
  return words.map((word) => {
    const at = word.indexOf('=');
    return at === -1 ? [word, null] : [word.slice(0, at), word.slice(at + 1)];
  });
}
