// Hides the credentials of logged-in requests in what a program prints (S1). Pure.
import { unescape } from 'node:querystring';
import type { InspectionOrders } from '@idunn/authority';
import { isPlainHeader } from '@idunn/kernel/text';

const MASK = '***';
/** A shorter value also occurs in other text, so it is hidden only behind its name. */
const LEAST_ALONE = 8;
const NAME_END = `["']?\\s{0,3}(?:=>|[=:]|%3D)\\s{0,3}["']?`;
const WORD = /[\w+-]{16,}/g;
/** A random text, such as a cookie that the copy has set, or a known one in another encoding. */
const isRandom = (word: string): boolean => word.split(/[_+-]/).some((part) => part.length >= 16 && /\d/.test(part));

type Request = InspectionOrders['requests'][number];
type NamedValue = readonly [name: string, value: string];

/** Returns a function that hides the private requests' cookies, tokens and queries. `null` if none is private. */
export function credentialMask(requests: readonly Request[]): ((text: string) => string) | null {
  const own = requests.filter(({ isPrivate }) => isPrivate);
  if (own.length === 0) return null;
  const values = own.flatMap(valuesOf).filter(([, value]) => value !== '');
  const alone = values.flatMap(([, value]) => spellingsOf(value)).filter(({ length }) => length >= LEAST_ALONE);
  const longestFirst = [...new Set(alone)].toSorted((a, b) => b.length - a.length);
  const named = values
    .filter(([, value]) => value.length < LEAST_ALONE)
    .map(([name, value]) => `(?<=\\b${literal(name)}${NAME_END})${literal(value)}(?!\\w)`);
  const patterns = [...new Set(named)].map((pattern) => new RegExp(pattern, 'gi'));
  return (text) => {
    const withoutLong = longestFirst.reduce((rest, value) => rest.replaceAll(value, MASK), text);
    const withoutKnown = patterns.reduce((rest, pattern) => rest.replace(pattern, MASK), withoutLong);
    return withoutKnown.replace(WORD, (word) => (isRandom(word) ? MASK : word));
  };
}

function valuesOf({ path, headers }: Request): readonly NamedValue[] {
  const [, ...parameters] = path.split(/[?;&#]/);
  const fields = Object.entries(headers).filter(([name]) => !isPlainHeader(name));
  return [
    ...parameters.map(pairOf),
    ...fields.flatMap(([name, value]): readonly NamedValue[] => {
      if (name.toLowerCase() === 'cookie') return value.split(';').map(pairOf);
      const [, scheme = name, token = value] = /^(\w+) +(\S+)$/.exec(value) ?? [];
      return [
        [name, value],
        [scheme, token],
      ];
    }),
  ];
}

function pairOf(text: string): NamedValue {
  const equals = text.indexOf('=');
  return [text.slice(0, Math.max(0, equals)).trim(), text.slice(equals + 1).trim()];
}

/** A program may print a value decoded, encoded once more, or taken apart, as with the id in a signed cookie. */
function spellingsOf(value: string): readonly string[] {
  const decoded = unescape(value.replace(/^"(.*)"$/, '$1'));
  // The words of an address, such as the referer, would also hide the names of templates and routes.
  const pieces = /^https?:/.test(decoded) ? [] : decoded.split(/[^\w+-]/);
  return [value, decoded, encodeURIComponent(value), ...pieces];
}

const literal = (text: string): string => text.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&');
