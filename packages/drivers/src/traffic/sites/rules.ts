import type { SiteHeaders } from '@idunn/config';

/** pnpm and Bun keep packages here, and Expo exports a package's fonts and images under that path. */
const PACKAGE_STORES: ReadonlySet<string> = new Set(['.pnpm', '.bun']);

/** Netlify and Cloudflare Pages read these files at a site's top, and never serve them. They may hold a password. */
export const HOST_SETTINGS: readonly string[] = ['_headers', '_redirects'];

/** Includes the compressed copies that a build may make of every file. */
export const isHostSetting = (path: string): boolean => HOST_SETTINGS.includes(path.replace(/\.(?:br|gz|zst)$/, ''));

/**
 * The index of the path segment that keeps a path from being served, or -1. Names that start with a dot are hidden,
 * because a site may be a whole repository. `dotfiles` are the recipe's exceptions.
 */
export const hiddenAt = (names: readonly string[], dotfiles: readonly string[]): number =>
  names.findIndex((name, at) => {
    if (!name.startsWith('.') || dotfiles.includes(name)) return false;
    return at === 0 ? name !== '.well-known' : !(names[at - 1] === 'node_modules' && PACKAGE_STORES.has(name));
  });

/** Tests the path of a file in the artifact. A `*` stands for any characters, slashes too. */
export const matcherOf = ({ path }: SiteHeaders): RegExp =>
  new RegExp(`^${path.slice(1).split('*').map(literally).join('.*')}$`, 's');

const literally = (text: string): string => text.replaceAll(/[^\w/]/g, String.raw`\$&`);
