// Finds code that searches for a phrase which Idunn itself writes, whatever the name of the value that it searches.
import type { SourceFile } from './repository.ts';
import { lineOf } from './scan.ts';

const CALLS = 'includes|startsWith|endsWith|indexOf|split|replace|replaceAll|RegExp';
/** A string that a call searches for, or that is compared. `scan` has blanked its contents. */
const SOUGHT_STRING = new RegExp(String.raw`(['\x60])(?<=(?:(?:${CALLS})\(\s*|[!=]== |case ).).*?\1`, 'g');
/** `scan` turns a regular expression into a zero and blanks. */
const BLANKED_EXPRESSION = /0 {2,}/g;
/** Three words or more. Two are usually a command or the name of a step. */
const PHRASE = /(?<![\\\w])[A-Za-z][a-z]*(?: [a-z]+){2,}/g;

interface Pattern {
  readonly at: number;
  readonly text: string;
}

function patternsIn({ code, text }: SourceFile): Pattern[] {
  const expressions = [...code.matchAll(BLANKED_EXPRESSION)].filter(({ index }) => text[index] === '/');
  return [...code.matchAll(SOUGHT_STRING), ...expressions].map(({ index, 0: blanked }) => ({
    at: index,
    text: text.slice(index, index + blanked.length),
  }));
}

/** The phrases of a file that are neither in a comment nor in a pattern. */
function writtenIn(file: SourceFile, patterns: readonly Pattern[]): string[] {
  const isSought = (index: number): boolean => patterns.some(({ at, text }) => at <= index && index < at + text.length);
  return [...file.text.matchAll(PHRASE)]
    .filter(({ index }) => file.comments[index] === ' ' && !isSought(index))
    .map(([phrase]) => phrase);
}

/** For each file, the numbers of the lines that search for a phrase which one of the files writes. */
export function ownPhraseReads(files: readonly SourceFile[]): ReadonlyMap<SourceFile, readonly number[]> {
  const scanned = files.map((file) => ({ file, patterns: patternsIn(file) }));
  const written = scanned.flatMap(({ file, patterns }) => writtenIn(file, patterns)).join('\n');
  const isOwn = ({ text }: Pattern): boolean => (text.match(PHRASE) ?? []).some((phrase) => written.includes(phrase));
  return new Map(
    scanned.map(({ file, patterns }) => [file, patterns.filter(isOwn).map(({ at }) => lineOf(file.code, at))]),
  );
}
