/** Something that serves the paths under a prefix. `''` matches every path. */
export interface Prefixed {
  readonly prefix: string;
  /** The prefix also matches a part of a segment. */
  readonly isText?: () => boolean;
}

/** A valid path prefix. It has no `.` or `..` segment and nothing that needs encoding, so it has only one spelling. */
export const PREFIX = /^(?:\/(?!\.\.?(?:\/|$))[\w.~-]+)+$/;

/** Finds the longest prefix that matches the target. The list must be sorted longest first. */
export const longestMatch = <T extends Prefixed>(longestFirst: readonly T[], target: string): T | undefined =>
  longestFirst.find((one) => isUnder(one, target));

function isUnder({ prefix, isText }: Prefixed, target: string): boolean {
  if (prefix === '') return true;
  if (!target.startsWith(prefix)) return false;
  const next = target[prefix.length];
  return next === undefined || next === '/' || next === '?' || isText?.() === true;
}

/** A URL parser reads what follows two leading slashes as a host, and only the rest as the path. */
export const beginsLikeHost = (target: string): boolean => target[1] === '/' || target[1] === '\\';

/**
 * Whether a service could read the target as belonging to another prefix. Services differ in what they decode, merge
 * and drop, so the router normalizes nothing. It forwards a path only if the most lenient readings agree with the
 * literal one.
 */
export function isAmbiguous(longestFirst: readonly Prefixed[], target: string): boolean {
  const query = target.indexOf('?');
  const path = query === -1 ? target : target.slice(0, query);
  // Fast path: without these characters, every reading of the path is the same.
  if (!/[%\\;#]|\/[./]/.test(path)) return false;
  const literal = longestMatch(longestFirst, path);
  // Try both orders: a servlet container drops path parameters before it decodes, and other servers do so after.
  return [path, withoutParameters(path)].some((text) => {
    const reading = withoutParameters(decoded(text).replaceAll('\\', '/')).replace(/\/+/g, '/');
    if (/\/\.\.?(?:[/#?]|$)/.test(reading)) return true;
    return longestMatch(longestFirst, reading.replace('#', '?')) !== literal;
  });
}

/**
 * Whether a service could read the target as being under this prefix. Express and ASP.NET ignore case, and some servers
 * drop what follows a NUL, or the dots and spaces that end a segment.
 */
export function mayBeUnder(prefix: string, target: string, isText = false): boolean {
  const [path = ''] = target.split('?', 1);
  return [path, withoutParameters(path)].some((text) => {
    const reading = withoutParameters(decoded(text).replaceAll('\\', '/')).replace(/\/+/g, '/');
    const rest = reading.slice(prefix.length);
    return reading.slice(0, prefix.length).toLowerCase() === prefix.toLowerCase() && (isText || SEGMENT_END.test(rest));
  });
}

const SEGMENT_END = /^\.*(?:[^!-~]|[/?#]|$)/;

const withoutParameters = (path: string): string => path.replace(/;[^/]*/g, '');

/** Decodes even if the percent sign itself was encoded many times. */
const decoded = (path: string): string =>
  path.replace(/%(?:25)*([\da-f]{2})/gi, (_, hex: string) => String.fromCharCode(Number.parseInt(hex, 16)));
