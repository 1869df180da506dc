// `source.watch_paths`: the patterns that decide whether a push deploys. Pure.
import { ignoring } from '@idunn/kernel/dockerfile';
import { z } from 'zod';
import { definingFilesOf } from '../project/defining-files.ts';

/** A path that differs between two commits. */
export interface ChangedPath {
  readonly path: string;
  readonly isSubmodule: boolean;
}

const CHOICE = /(?<!\\)\{([^{}]*,[^{}]*)\}/;
/** Each choice multiplies the patterns. */
const COMMAS_LIMIT = 12;

/** Expands `*.{ts,js}` into one pattern for each choice. */
function expanded(pattern: string): string[] {
  const found = CHOICE.exec(pattern);
  if (found === null) return [pattern];
  const [before, after] = [pattern.slice(0, found.index), pattern.slice(found.index + found[0].length)];
  return (found[1] ?? '').split(',').flatMap((choice) => expanded(before + choice + after));
}

/** Brackets are a range, and also stand for themselves, because web frameworks have folders such as `app/[id]`. */
const readingsOf = (pattern: string): string[] => [
  pattern.replaceAll(/(?<!\\)\[!/g, '[^'),
  pattern.replaceAll(/(?<!\\)\[/g, '\\['),
];

/** The rules are those of a `.dockerignore`, with a shell's `{a,b}` and `[!a]`. */
const matcherOf = (patterns: readonly string[]): ((path: string) => boolean) =>
  ignoring(patterns.flatMap(expanded).flatMap(readingsOf).join('\n')).ignores;

const onlyExcludes = (patterns: readonly string[]): boolean => patterns.every((pattern) => pattern.startsWith('!'));

function whyUnusable(pattern: string): string | undefined {
  if (!/^!?\s*[^\s!#]\P{Cc}*$/u.test(pattern)) return 'a pattern such as "apps/api/**" or "!**/*.md"';
  if (/^!?\s*\.?\/*$/.test(pattern)) return 'a path in the repository; "**" means every file';
  if (/^!?\s*\.\.(?:\/|$)/.test(pattern)) return 'a path from the top of the repository, without ".."';
  if (/[!@+]\(/.test(pattern)) return 'a pattern without !(…), @(…) and +(…); use {a,b}, or a further one with ! first';
  if (pattern.split(',').length > COMMAS_LIMIT + 1) return `a pattern with at most ${COMMAS_LIMIT} commas`;
  try {
    matcherOf([pattern]);
    return undefined;
  } catch {
    return 'a pattern with a valid range in […]; put a backslash before a bracket that is part of a name';
  }
}

export const watchPaths = z
  .array(
    z
      .string()
      .trim()
      .max(1_024)
      .superRefine((pattern, context) => {
        const message = whyUnusable(pattern);
        if (message !== undefined) context.addIssue({ code: 'custom', message });
      }),
  )
  .min(1, 'at least one pattern; without the line, every push deploys')
  .max(64);

type WatchingBinding = Parameters<typeof definingFilesOf>[0] & {
  readonly source: { readonly watch_paths?: readonly string[] | undefined };
};

const literally = (path: string): string => path.replaceAll(/[!#*?[\\{]/g, '\\$&');

/**
 * The patterns of a binding, or `undefined` if every push deploys. They begin with the recipe or the compose files,
 * which say how the service runs. So those count unless a later pattern excludes them.
 */
export function watchPatternsOf(binding: WatchingBinding): readonly string[] | undefined {
  const patterns = binding.source.watch_paths;
  if (patterns === undefined || onlyExcludes(patterns)) return patterns;
  return [...definingFilesOf(binding).map(literally), ...patterns];
}

/**
 * Whether one of the changes is watched. The last pattern that matches decides. If all patterns are exclusions, every
 * other path is watched. So is a submodule that none excludes, because its own changes are not known (I10).
 */
export function isWatched(patterns: readonly string[], changes: readonly ChangedPath[]): boolean {
  const unlessExcluded = matcherOf(['**', ...patterns]);
  const matches = onlyExcludes(patterns) ? unlessExcluded : matcherOf(patterns);
  return changes.some(({ path, isSubmodule }) => (isSubmodule ? unlessExcluded(`${path}/`) : matches(path)));
}
