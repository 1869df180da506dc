import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { ArtifactFile, StaticPlan } from '@idunn/config';
import { hiddenAt, matcherOf } from './rules.ts';

const NAMED_LIMIT = 10;
const NAME_LENGTH_LIMIT = 200;
/** Git, GitHub and macOS leave these in many sites, and no page asks for them. */
const BOOKKEEPING = /^\.(?:git(?:ignore|attributes|keep|modules|hub)|nojekyll|DS_Store)$/;

/** Warns where the site will not do what its files or its recipe suggest. `root` is the installed artifact. */
export function siteWarnings({ site, route }: StaticPlan, root: string, files: readonly ArtifactFile[]): string[] {
  const { headers = [], dotfiles = [] } = site;
  if (route === null) {
    const unused = [...(headers.length > 0 ? ['headers'] : []), ...(dotfiles.length > 0 ? ['dotfiles'] : [])];
    return unused.map((key) => `static_release.${key} has no effect without a [route]. Set it in your web server.`);
  }

  const hidden = files.flatMap(({ path }) => {
    const names = path.split('/');
    const hiddenIndex = hiddenAt(names, dotfiles);
    if (hiddenIndex === -1 || BOOKKEEPING.test(names[hiddenIndex] ?? '')) return [];
    return names.slice(0, hiddenIndex + 1).join('/') + (hiddenIndex < names.length - 1 ? '/' : '');
  });

  const unreachable = files
    .filter(({ path, link }) => path.includes('\\') || (link !== undefined && !existsSync(join(root, path))))
    .map(({ path }) => path);
  const unmatched = headers.filter((rule) => {
    const matcher = matcherOf(rule);
    return !files.some(({ path }) => matcher.test(path));
  });

  return [
    ...warnAboutPaths(
      'Not served, because the name begins with a dot',
      hidden,
      'To serve one, add its name to dotfiles under [static_release] in the recipe.',
    ),
    ...warnAboutPaths(
      'Not served, because the name has a backslash or the link leads to no file of the site',
      unreachable,
      'Rename the file, or have the build copy it.',
    ),
    ...warnAboutPaths(
      'No file matches the path of static_release.headers',
      unmatched.map(({ path }) => path),
      'Name files, such as "/index.html" or "/docs/*".',
    ),
  ];
}

function warnAboutPaths(what: string, paths: readonly string[], remedy: string): readonly string[] {
  const all = [...new Set(paths)];
  if (all.length === 0) return [];
  const named = all.slice(0, NAMED_LIMIT).map((path) => path.slice(0, NAME_LENGTH_LIMIT));
  const more = all.length > NAMED_LIMIT ? ` and ${all.length - NAMED_LIMIT} more` : '';
  return [`${what}: ${named.join(', ')}${more}. ${remedy}`];
}
