import type { IncomingHttpHeaders } from 'node:http';
import { lookup } from 'mime-types';
import { hiddenAt, isHostSetting } from '../rules.ts';
import type { Release, ServedFile, Tree } from './release.ts';

/** A file to serve, with the path that determines its type and the tree that may hold compressed copies. */
export interface ChosenFile extends ServedFile {
  readonly path: string;
  readonly tree: Tree;
}

export type Choice =
  | { readonly kind: 'file'; readonly found: ChosenFile }
  /** No file matches the path, so the request's headers decided. `found` is the fallback or the site's own 404 page. */
  | { readonly kind: 'missing'; readonly status: 200 | 404; readonly found: ChosenFile | null }
  | { readonly kind: 'redirect'; readonly location: string }
  | { readonly kind: 'malformed' };

/** Chooses the response for a request's URL, using a single release. */
export function choose(
  release: Release,
  prefixes: readonly string[],
  url: string,
  headers: IncomingHttpHeaders,
  nowMs: number,
): Choice {
  const [, rawPath, query = ''] = /^(\/[^?#]*)(\?[^#]*)?/.exec(url) ?? [];
  const prefix = prefixes.find((one) => `${rawPath}/`.startsWith(`${one}/`)) ?? '';
  if (rawPath === undefined) return { kind: 'malformed' };

  const fallbackIf = (isWanted: boolean): Choice | null => {
    const page = isWanted && release.fallback !== null ? within(release.tree, release.fallback) : null;
    return page === null ? null : { kind: 'missing', status: 200, found: page };
  };
  const names = pathSegments(rawPath.slice(prefix.length));
  if (names === null) return fallbackIf(isNavigation(headers)) ?? { kind: 'malformed' };

  // Use a relative redirect, which works behind any proxy and cannot name another host.
  const withSlash: Choice = { kind: 'redirect', location: `.${rawPath.slice(rawPath.lastIndexOf('/'))}/${query}` };
  if (rawPath === prefix) return withSlash;

  const notFound = (): Choice => ({ kind: 'missing', status: 404, found: within(release.tree, '404.html') });
  // No fallback under `.well-known`: browsers and password managers take a 200 there as support for a feature.
  const mayFallBack = names[0] !== '.well-known';
  const path = names.join('/');
  if (hiddenAt(names, release.dotfiles) !== -1 || isHostSetting(path))
    return fallbackIf(mayFallBack && isNavigation(headers)) ?? notFound();

  const index = (): ChosenFile | null => within(release.tree, [...names, 'index.html'].join('/'));
  const found = rawPath.endsWith('/') ? index() : fileAt(release, path, nowMs);
  if (found !== null) return { kind: 'file', found };
  if (!rawPath.endsWith('/') && index() !== null) return withSlash;
  if (!mayFallBack) return notFound();
  return fallbackIf(isNavigation(headers) || mayWantPage(names.at(-1) ?? '', headers)) ?? notFound();
}

/** Returns `null` for a path with a bad escape, a dot segment, or a name that no file can have. */
function pathSegments(raw: string): readonly string[] | null {
  try {
    const names = raw.split('/').filter(Boolean).map(decodeURIComponent);
    return names.some((name) => /^\.\.?$|[/\\]/.test(name) || name.includes('\0')) ? null : names;
  } catch {
    return null;
  }
}

export function within(tree: Tree | undefined, path: string): ChosenFile | null {
  const file = tree?.find(path) ?? null;
  return tree === undefined || file === null ? null : { ...file, path, tree };
}

/** Looks for `path` in this release, then in an earlier release, and last with `.html` appended. */
const fileAt = (release: Release, path: string, nowMs: number): ChosenFile | null =>
  within(release.beside.lists(path) ? release.beside : release.tree, path) ??
  within(release.earlierWith(path, nowMs), path) ??
  within(release.tree, `${path}.html`);

/**
 * The media types of assets. Paths with other endings, as in `/users/ada.lovelace` or `/sites/example.com`, may be
 * routes of an app.
 */
const ASSET = /^(?:image|font|audio|video)\/|css|javascript|json|wasm|xml$|pdf|zip|text\/plain/;

/** Browsers send `Sec-Fetch-Mode` only over HTTPS and to localhost. Elsewhere they ask for HTML first. */
const isNavigation = ({ 'sec-fetch-mode': mode, accept = '' }: IncomingHttpHeaders): boolean =>
  mode === undefined ? accept.startsWith('text/html') : mode === 'navigate';

/**
 * For a request that is not a navigation: true if it accepts a page or states no preference, and its path does not end
 * like an asset's.
 */
function mayWantPage(name: string, { 'sec-fetch-mode': mode, accept = '*/*' }: IncomingHttpHeaders): boolean {
  if (name.includes('.') && ASSET.test(lookup(name) || '')) return false;
  return accept.includes('text/html') || (mode === undefined && accept === '*/*');
}
