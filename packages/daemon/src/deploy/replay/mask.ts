// Hides tokens in request paths. A visitor's path may hold a token, and messages reach the history, the log and chats.
// A short token can look like a word, so every segment is hidden unless there is a reason to show it.
import { unescape } from 'node:querystring';
import type { Refusal } from '@idunn/kernel';
import { ROUTE_WORDS, SECTIONS } from './route-words.ts';

const MASK = '***';
const EXTENSION = /\.(?:html?|php|json|xml|txt|csv|pdf|ics|zip|[cm]?js|css|png|jpe?g|gif|svg|webp|ico|woff2?)$/;
/** An API's version, or a language. */
const PREFIX = /^(?:v\d{1,2}|(?:de|en|es|fr|it|ja|nl|pl|pt|ru|sv|zh)(?:-[A-Za-z]{2})?)$/;
/** Matches a segment that is too short to keep anything secret. `…` and `*` are the watch's placeholders. */
const TRIVIAL = /^(?:\d{0,3}|[a-z…*])$/;
/** The name of a route, as in `/dl/…` or `/otp/…`. */
const ABBREVIATION = /^[a-z]{2,3}$/;
/** `ONSET` and `CODA` match the consonants that may begin and end a syllable. */
const ONSET = '(?:[bcfgp][lr]|[dtw]r|kn|[cptw]h|thr|s(?:ch|[cpt]r|[chklmnptw])|qu|[b-df-hj-npr-tvwz])?';
const CODA = '(?:[cgs]ht?|ck|ff|[cfpsx]t|th|[lnr](?:ch|th|[cdgkt])|l[flmp]|m[bp]|r[mn]|wn|[bcdfgk-nprtwx])?s?';
/**
 * Matches lower-case letters that form syllables, which random letters rarely do. The length limit bounds the
 * backtracking.
 */
const PRONOUNCEABLE = new RegExp(`^(?=.{1,16}$)(?:${ONSET}[aeiouy]{1,3}(?![aeiouy])${CODA})+$`);
const QUERY_VALUE = /([?&][\w.%[\]-]{1,64}=)[^\s&"'<>]+/g;
const EMAIL = /[\w.+-]{1,64}(?:@|%40)(?:[a-z\d-]{1,63}\.)+[a-z]{2,}/gi;
/** The shortest piece of a token that is masked. A shorter piece also occurs in other text by chance. */
const LEAST_PIECE = 4;

const isKnown = (word: string): boolean => ROUTE_WORDS.has(word.toLowerCase()) || SECTIONS.has(word.toLowerCase());
const isWord = (word: string): boolean => isKnown(word) || PRONOUNCEABLE.test(word);
const isSection = (segment: string): boolean => segment === '' || SECTIONS.has(segment) || PREFIX.test(segment);

function isShown(segment: string, at: number, segments: readonly string[]): boolean {
  const name = segment.replace(EXTENSION, '');
  const words = name.replace(/^[_.]/, '').split(/[-_]/);
  if (TRIVIAL.test(name) || PREFIX.test(name) || words.every(isKnown)) return true;
  if (at === 1 && segments[2] && ABBREVIATION.test(segment)) return true;
  // A title may have a number or an abbreviation among its words.
  const nonWords = words.filter((word) => !isWord(word));
  const isTitle =
    nonWords.length * 2 <= words.length && nonWords.every((one) => /^(?:[a-z]{0,4}\d?|20\d\d|\d\d)$/.test(one));
  // Other words are shown only directly below known sections.
  return segments.slice(0, at).every(isSection) && (nonWords.length === 0 || (words.length > 3 && isTitle));
}

/** The path with `***` for each segment that may be a token. */
export const maskPath = (path: string): string =>
  path
    .split('/')
    .map((segment, at, all) => (isShown(segment, at, all) ? segment : MASK))
    .join('/');

/** A request as messages name it: with its masked path, and its website if that is a further one. */
export const requestText = ({
  method,
  path,
  website,
}: {
  method: string;
  path: string;
  website?: string | undefined;
}): string => `${method} ${maskPath(path)}${onWebsite(website)}`;

export const onWebsite = (website: string | undefined): string => (website ? ` on the website ${website}` : '');

/**
 * A pattern for `skip_paths` that covers this path, with `*` for everything from its first id or token on. It is `null`
 * if the pattern would cover every page.
 */
export function patternFor(path: string): string | null {
  const pattern = maskPath(path).replace(/\/(?:\*{3}|\d+\b).*/, '/*');
  return pattern === '/*' ? null : pattern;
}

/** A file such as `core.js`. Frameworks have the same words in their own paths, which stack traces show. */
const isPlainAsset = (segment: string): boolean => isWord(/^(\w+)\.(?:[cm]?js|css)$/.exec(segment)?.[1] ?? '');

const tokensOf = (path: string): string[] =>
  path.split('/').filter((segment, at, all) => !isShown(segment, at, all) && !isPlainAsset(segment));

/**
 * Returns a function that hides the tokens of these paths, query values and e-mail addresses in an app's output. A
 * word in one of the `otherPaths` is hidden only behind a slash, because the error may have the same word by chance.
 */
export function outputMask(paths: readonly string[], otherPaths: readonly string[] = []): (line: string) => string {
  const others = otherPaths.flatMap(tokensOf);
  const tokens = [...paths.flatMap(tokensOf), ...others.filter((token) => !isWord(token))];
  const words = new Set(others.filter(isWord));
  const spellings = [...new Set(tokens.flatMap(spellingsOf))].toSorted((a, b) => b.length - a.length);
  return (line) => {
    const withoutWords = line.replace(/(?<=\/|%2F)[a-z]+\b/g, (word) => (words.has(word) ? MASK : word));
    const masked = spellings.reduce(hide, withoutWords).replace(QUERY_VALUE, `$1${MASK}`).replace(EMAIL, MASK);
    // A long line may have been truncated within a token, so also hide a token's beginning at the end of the line.
    const isCutToken = (end: string): boolean => end.length >= LEAST_PIECE && tokens.some((one) => one.startsWith(end));
    return masked.replace(/(?<=[/="'])[^\s/="']+$/, (end) => (isCutToken(end) ? MASK : end));
  };
}

/** The forms in which a token may appear. An app may print a token decoded, encoded once more, or taken apart. */
function spellingsOf(token: string): readonly string[] {
  const decoded = unescape(token);
  const pieces = decoded.split(/[^\p{L}\d]/u).filter((piece) => piece.length >= LEAST_PIECE && !isWord(piece));
  const spellings = [token, encodeURIComponent(token), decoded, decoded.replace(EXTENSION, ''), ...pieces];
  return spellings.filter((one) => /[\p{L}\d]/u.test(one));
}

function hide(line: string, spelling: string): string {
  const literal = spelling.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&');
  const mayBeInWord = spelling.length < LEAST_PIECE || isWord(spelling);
  return line.replace(new RegExp(mayBeInWord ? `(?<=^|[^a-z\\d]|%2F)${literal}(?![a-z\\d])` : literal, 'gi'), MASK);
}

/** Shortens a refusal to one masked clause. A phase's notes share one line, and a reason may quote the app's output. */
export function clauseOf({ reason }: Refusal, sent: readonly { readonly path: string }[] = []): string {
  const mask = outputMask(sent.map(({ path }) => path));
  return mask(reason.replace(/(?:;|\.?\n|\.$)[^]*/, '')).slice(0, 300);
}
