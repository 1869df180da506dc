/** Characters that web pages and word processors put where a file needs a plain one. */
const LOOKALIKES: readonly (readonly [RegExp, string, string])[] = [
  [/[\u00A0\u2000-\u200A\u202F\u205F\u3000]/, 'a no-break or typographic space', 'type a plain space'],
  [/[\u00AD\u200B-\u200F\u2060\uFEFF]/, 'a character that cannot be seen', 'delete it'],
  [/[\u0085\u2028\u2029]/, 'a line separator', 'type a new line'],
  [/[\u201C-\u201F\u00AB\u00BB\u2033]/, 'a typographic quote', 'type "'],
  [/[\u2018-\u201B\u2032]/, 'a typographic quote', "type '"],
  [/[\u2010-\u2015\u2212]/, 'a typographic dash', 'type -'],
  [/[\uFF01-\uFF5E]/, 'a full-width character', 'type the plain one'],
];
const ANY_LOOKALIKE = new RegExp(LOOKALIKES.map(([{ source }]) => source).join('|'));

/**
 * A hint to append to a parse error. It names the first character in `piece` that only looks like the intended one.
 * Empty if there is none.
 */
export function lookalikeIn(piece: string): string {
  const character = ANY_LOOKALIKE.exec(piece)?.[0];
  const lookalike = LOOKALIKES.find(([characters]) => character !== undefined && characters.test(character));
  if (character === undefined || lookalike === undefined) return '';
  const code = character.charCodeAt(0).toString(16).toUpperCase().padStart(4, '0');
  return ` (${lookalike[1]}, U+${code}: ${lookalike[2]})`;
}

/**
 * Like `lookalikeIn`, for the position where a parser stopped, and with hints for other common mistakes. Line and
 * column count from 1.
 */
export function lookalikeAt(
  text: string,
  { line, column }: { readonly line: number; readonly column: number },
): string {
  const lineText = text.split('\n')[line - 1] ?? '';
  const rest = lineText.slice(column - 1);
  if (rest.trim() === '' && lineText.split('"').length % 2 === 0)
    return ' (a quote is opened in this line and never closed)';
  if (/^(?:```|~~~)/.test(rest)) return ' (a code fence, as pages and chats put around text: delete the line)';
  return lookalikeIn(/^[^][^ \t,=#]*/u.exec(rest)?.[0] ?? '');
}
