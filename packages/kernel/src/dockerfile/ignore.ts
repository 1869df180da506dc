import { posix } from 'node:path';

export interface Ignoring {
  /** Tests a path relative to the build context. */
  readonly ignores: (path: string) => boolean;
  /** Whether a pattern with `!` may bring back something below an ignored directory. */
  readonly hasExceptions: boolean;
}

const TOKEN = /\*\*\/?|\\.|\[[^\]]+\]|./gsu;

/** The rules of a `.dockerignore`: a pattern matches a path or a directory above it, and the last match decides. */
export function ignoring(text: string): Ignoring {
  const rules = text.split('\n').flatMap((line) => {
    // Trimming also removes a byte order mark and a carriage return.
    const [, not, pattern] = /^(?!#)(!?)\s*(.+)$/.exec(line.trim()) ?? [];
    if (pattern === undefined) return [];
    const source = posix.resolve('/', pattern).slice(1).replaceAll(TOKEN, sourceOf);
    return [{ isException: not === '!', matches: new RegExp(`^${source}(?:/|$)`, 's') }];
  });
  return {
    ignores: (path) => rules.findLast(({ matches }) => matches.test(path))?.isException === false,
    hasExceptions: rules.some(({ isException }) => isException),
  };
}

function sourceOf(token: string): string {
  if (token.startsWith('**')) return token === '**' ? '.*' : '(?:.*/)?';
  if (token === '*' || token === '?') return token === '*' ? '[^/]*' : '[^/]';
  if (token.length > 2) return token;
  return token.replace(/^\\(?=.)/, '').replace(/[$()*+.?[\\\]^{|}]/, '\\$&');
}
