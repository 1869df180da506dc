// Replaces or removes whole lines. Text inside a string stays, even if it looks like such a line.
import { pairNamed, splice, syntaxOf, wholeLines, withoutLastBlankLines } from './syntax.ts';

/** Removes a key that belongs to no table, with the comment on its line and the blank lines above it. */
export function withoutTopLevel(text: string, name: string): string {
  const pair = pairNamed(text, name);
  if (pair === undefined) return text;
  const [from, to] = wholeLines(text, pair.range);
  return withoutLastBlankLines(text.slice(0, from)) + text.slice(to);
}

/** Replaces the line of a key such as `state.root`. Returns `null` unless that line is exactly `expected`. */
export function withLineReplaced(text: string, name: string, expected: string, replacement: string): string | null {
  const pair = pairNamed(text, name);
  if (pair === undefined) return null;
  const line = text.slice(...wholeLines(text, pair.range));
  return line === expected || line === `${expected}\n` ? splice(text, pair.range, replacement) : null;
}

/** Removes each comment line that begins with `start`, and one blank line below it. */
export function withoutCommentLines(text: string, start: string): string {
  return syntaxOf(text)
    .comments.map(({ range }) => wholeLines(text, range))
    .filter(([from]) => text.startsWith(start, from))
    .reduceRight((rest, [from, to]) => splice(rest, [from, text[to] === '\n' ? to + 1 : to], ''), text);
}

/** Changes a multi-line literal string. Returns `null` if the key has none, or if one cannot hold `content`. */
export function withLiteral(text: string, name: string, content: string): string | null {
  const range = pairNamed(text, name)?.value.range;
  if (range === undefined || !text.startsWith("'''\n", range[0]) || content.includes("'''")) return null;
  return splice(text, range, `'''\n${content}'''`);
}
