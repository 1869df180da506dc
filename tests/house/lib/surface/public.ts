import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT } from '../repository.ts';
import { alternativesOf, type Surface } from './tree.ts';

export const LIBRARIES_PAGE = 'docs/reference/libraries.md';

/** The names that the page gives, by entry point. An entry point is written without `@idunn/`, as in the records. */
export type PublicNames = ReadonlyMap<string, readonly string[]>;

export function publicNames(page = readFileSync(join(ROOT, LIBRARIES_PAGE), 'utf8')): PublicNames {
  const rows = [...page.matchAll(/^\| `@idunn\/([^`]+)` \|(.+)/gm)];
  return new Map(rows.map(([, entry = '', cells = '']) => [entry, cells.match(/(?<=`)\w+(?=`)/g) ?? []]));
}

/** Each export as `ENTRY.NAME`, and each entry point of which only the names are recorded. */
export function exportsOf({ types = {}, values = {}, exports = {} }: Partial<Surface>): readonly string[] {
  const others = Object.entries(exports).flatMap(([path, names]) => {
    const entry = path.slice('@idunn/'.length);
    return [entry, ...alternativesOf(names).flatMap((name) => (typeof name === 'string' ? `${entry}.${name}` : []))];
  });
  return [...Object.keys(types), ...Object.keys(values), ...others];
}

const entryOf = (name: string): string => name.replace(/\..*/, '');

/** Takes `ENTRY.NAME`, or an entry point alone. */
export type IsSurface = (name: string) => boolean;

/** The surface has all of a public entry point. Of an internal one it has only what a release has recorded. */
export function surfaceFilter(listed: PublicNames, releases: readonly Partial<Surface>[]): IsSurface {
  const released = new Set(releases.flatMap(exportsOf));
  return (name) => listed.has(entryOf(name)) || released.has(name);
}

/**
 * The exports of public entry points that no release had and that the page does not name. The type and the schema of a
 * request or an answer need no mention, because the page refers to the API.
 */
export function unnamedExports(
  listed: PublicNames,
  releases: readonly Partial<Surface>[],
  now: Partial<Surface>,
): readonly string[] {
  const released = new Set(releases.flatMap(exportsOf));
  return [...new Set(exportsOf(now))].filter((exported) => {
    const [entry = '', name = ''] = exported.split('.');
    const isOfApi =
      entry.startsWith('client') && `api.${name.charAt(0).toUpperCase()}${name.slice(1)}` in (now.types ?? {});
    return listed.get(entry)?.includes(name) === false && !released.has(exported) && !isOfApi;
  });
}
