import { ownPhraseReads } from './own-phrases.ts';
import type { Fault, Repository, SourceFile } from './repository.ts';
import { lineOf } from './scan.ts';

/** The one module that knows the wording of released versions. */
const EDGE = 'packages/kernel/src/messages/released-wording.ts';

/** A value that holds words for people, as its name shows. */
const NAMES = [
  'reason|remedy|note|detail|message|what|why|because|warning|flaw|mend|advice|summary|title',
  'how|cause|trouble|hint|caveat|obstacle|clause|problem',
  '[a-z]+(?:Reason|Remedy|Note|Message|Warning)',
].join('|');
const MESSAGE = String.raw`\b(?:(?:${NAMES})\b|messageOf\(\w+\)|String\(error\))`;
const SEARCH = 'includes|startsWith|endsWith|match|matchAll|search|indexOf';

const READS = [
  new RegExp(String.raw`${MESSAGE}(?: \?\? ''\)|\.\w+\(\))?\s*\??\.(?:${SEARCH})\(`, 'g'),
  new RegExp(String.raw`\.(?:test|exec)\([^)]*${MESSAGE}(?!\??\.code)`, 'g'),
  new RegExp(String.raw`${MESSAGE} [!=]== (?!MARKS\.)[A-Z_]{3}`, 'g'),
  /\bSENTENCES\b[.;[]|\bmatchesAny\(/g,
];
const COMPARISON = new RegExp(`${MESSAGE} [!=]== (?=')`, 'g');
const EDIT = new RegExp(String.raw`${MESSAGE}(?: \?\? ''\)|\.\w+\(\))?\s*\??\.(?:replace|replaceAll|split)\(`, 'g');
/** A string, a regular expression or a constant, as the first argument of a call. */
const PATTERN = /^\s*(?:(['`/])(?:\\.|(?!\1)[^\\\n])*\1|(?!MARKS\.)[A-Z_]{3})/;

/** Whether a call with these arguments looks for words, and not only for punctuation or line ends. */
function seeksWords(args: string): boolean {
  const pattern = PATTERN.exec(args)?.[0] ?? '';
  return /[a-z_]{2}/i.test(pattern.replaceAll(/(?:\\p|\$)\{.*?\}|\\./g, ' '));
}

/** The numbers of the lines that search a message, edit it by its words, or compare it with several words. */
function readsIn({ code, literals, text: source }: SourceFile): number[] {
  const compared = [...code.matchAll(COMPARISON)].filter((match) =>
    literals.some(({ at, text }) => at === match.index + match[0].length && text.includes(' ')),
  );
  const searched = READS.flatMap((pattern) => [...code.matchAll(pattern)]);
  const edited = [...code.matchAll(EDIT)]
    .map((match) => ({ index: match.index + match[0].length - 1 }))
    .filter(({ index }) => seeksWords(source.slice(index + 1)));
  return [...new Set([...searched, ...edited, ...compared].map(({ index }) => lineOf(code, index)))];
}

/** For each package, pieces of the lines that may read a message. */
export type AllowedReads = Readonly<Record<string, readonly string[]>>;

/** Finds each read of a message that no list allows, and each entry of a list that allows nothing. */
export function messageReadFaults({ files }: Repository, lists: readonly AllowedReads[]): readonly Fault[] {
  const rule = 'reads-a-message';
  const allowed = lists.flatMap((list) =>
    Object.entries(list).flatMap(([room, pieces]) => pieces.map((piece) => ({ room, piece }))),
  );
  const unused = new Set(allowed);
  const faults: Fault[] = [];
  const product = [...files.values()].filter(({ role }) => role === 'product');
  for (const [file, byPhrase] of ownPhraseReads(product)) {
    if (file.path === EDGE) continue;
    for (const number of new Set([...readsIn(file), ...byPhrase])) {
      const line = file.text.split('\n')[number - 1]?.trim() ?? '';
      const entry = allowed.find(({ room, piece }) => room === file.room && line.includes(piece));
      if (entry !== undefined) unused.delete(entry);
      else faults.push({ rule, where: `${file.path}:${number}`, what: `use a field or a code in place of: ${line}` });
    }
  }
  const stale = [...unused].map(({ room, piece }) => ({ rule, where: room, what: `no line needs the entry ${piece}` }));
  return [...faults, ...stale];
}
