import type { Environment, TextOutput } from '../edge/environment.ts';

/** What a program printed, or a person wrote, cannot steer the terminal or turn a line around; tabs stay. */
export const printable = (text: string): string => text.replaceAll(/(?!\t)[\p{Cc}\p{Bidi_Control}]/gu, '·');

const ESCAPE = '\u001b';
/** Line ends, and on a terminal what `Style` paints with. Captured, so each is every second piece of a split. */
const OURS = { plain: /(\n)/, terminal: new RegExp(`(\n|${ESCAPE}\\[(?:1|2|22|31|33|36|39)m)`) };

/** Every line for people passes here, so a text that its renderer forgot to make printable steers nothing either. */
export function printLines(sink: TextOutput, lines: readonly string[]): void {
  if (lines.length === 0) return;
  const pieces = `${lines.join('\n')}\n`.split(sink.terminal ? OURS.terminal : OURS.plain);
  sink.write(pieces.map((piece, index) => (index % 2 === 0 ? printable(piece) : piece)).join(''));
}

/** One line: what reads it may be `jq` or a line at a time. JSON itself escapes only the controls below a space. */
export function printJson({ out }: Pick<Environment, 'out'>, value: unknown): void {
  const escaped = (control: string): string => `\\u${control.charCodeAt(0).toString(16).padStart(4, '0')}`;
  out.write(`${JSON.stringify(value).replaceAll(/[\p{Cc}\p{Bidi_Control}]/gu, escaped)}\n`);
}
