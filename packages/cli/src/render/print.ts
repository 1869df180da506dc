import type { Environment, TextOutput } from '../edge/environment.ts';

/**
 * Replaces control characters except tabs, so that program output or user text cannot control the terminal or reverse a
 * line.
 */
export const printable = (text: string): string => text.replaceAll(/(?!\t)[\p{Cc}\p{Bidi_Control}]/gu, '·');

const ESCAPE = '\u001b';
/**
 * Newlines, and on a terminal the escape codes that `Style` uses. They are captured, so they are the odd pieces of a
 * split.
 */
const OURS = { plain: /(\n)/, terminal: new RegExp(`(\n|${ESCAPE}\\[(?:1|2|22|31|33|36|39)m)`) };

const CONTROLS = /[[\p{Cc}\p{Bidi_Control}]--[\t\n]]/v;

/**
 * All human-readable output passes through here, so text that a renderer forgot to sanitize cannot control the terminal
 * either.
 */
export function printLines(sink: TextOutput, lines: readonly string[]): void {
  if (lines.length === 0) return;
  const text = `${lines.join('\n')}\n`;
  if (!CONTROLS.test(text)) return sink.write(text);
  const pieces = text.split(sink.terminal ? OURS.terminal : OURS.plain);
  sink.write(pieces.map((piece, index) => (index % 2 === 0 ? printable(piece) : piece)).join(''));
}

/** Prints one line, for `jq` or line-based readers. JSON itself escapes only the control characters below a space. */
export function printJson({ out }: Pick<Environment, 'out'>, value: unknown): void {
  const escaped = (control: string): string => `\\u${control.charCodeAt(0).toString(16).padStart(4, '0')}`;
  out.write(`${JSON.stringify(value).replaceAll(/[\p{Cc}\p{Bidi_Control}]/gu, escaped)}\n`);
}
