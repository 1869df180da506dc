import type { IncomingHttpHeaders } from 'node:http';
import { lookup } from 'mime-types';
import type { Release, ServedFile, Tree } from './release.ts';

/** A file under the path that gives its type, with the tree that may hold compressed copies. */
export interface ChosenFile extends ServedFile {
  readonly path: string;
  readonly tree: Tree;
}

export type Choice =
  | { readonly kind: 'file'; readonly found: ChosenFile }
  /** No file has the path, so the request's headers chose. `found` is the fallback or the site's own 404 page. */
  | { readonly kind: 'missing'; readonly status: 200 | 404; readonly found: ChosenFile | null }
  | { readonly kind: 'redirect'; readonly location: string }
  | { readonly kind: 'malformed' };

/** What answers a request's target, all from one release. */
export function choose(
  release: Release,
  prefixes: readonly string[],
  url: string,
  headers: IncomingHttpHeaders,
  nowMs: number,
): Choice {
  const [, raw, query = ''] = /^(\/[^?#]*)(\?[^#]*)?/.exec(url) ?? [];
  const prefix = prefixes.find((one) => `${raw}/`.startsWith(`${one}/`)) ?? '';
  const names = raw === undefined ? null : namesOf(raw.slice(prefix.length));
  if (raw === undefined || names === null) return { kind: 'malformed' };
  // Relative, so it holds behind any proxy, and can name no other host.
  const withSlash: Choice = { kind: 'redirect', location: `.${raw.slice(raw.lastIndexOf('/'))}/${query}` };
  if (raw === prefix) return withSlash;
  const notFound = (): Choice => ({ kind: 'missing', status: 404, found: within(release.tree, '404.html') });
  if (names.some((name, at) => name.startsWith('.') && (at > 0 || name !== '.well-known'))) return notFound();
  const path = names.join('/');
  const index = (): ChosenFile | null => within(release.tree, [...names, 'index.html'].join('/'));
  const found = raw.endsWith('/') ? index() : fileAt(release, path, nowMs);
  if (found !== null) return { kind: 'file', found };
  if (!raw.endsWith('/') && index() !== null) return withSlash;
  const { fallback } = release;
  const page = fallback !== null && isNavigation(names, headers) ? within(release.tree, fallback) : null;
  return page === null ? notFound() : { kind: 'missing', status: 200, found: page };
}

/** `null` of a path with a bad escape, a dot segment, or a name that no file has. */
function namesOf(raw: string): readonly string[] | null {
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

const fileAt = (release: Release, path: string, nowMs: number): ChosenFile | null =>
  within(release.beside.lists(path) ? release.beside : release.tree, path) ??
  within(release.earlierWith(path, nowMs), path) ??
  within(release.tree, `${path}.html`);

/** Endings of assets. Others, as in `/users/ada.lovelace` or `/sites/example.com`, may be routes of an app. */
const ASSET = /^(?:image|font|audio|video)\/|css|javascript|json|wasm|xml$|pdf|zip|text\/plain/;

/** A browser says so, over HTTPS. Of other clients it is one that accepts a page, or anything. */
function isNavigation(names: readonly string[], headers: IncomingHttpHeaders): boolean {
  const name = names.at(-1) ?? '';
  if (names[0] === '.well-known' || (name.includes('.') && ASSET.test(lookup(name) || ''))) return false;
  const { 'sec-fetch-mode': mode, accept = '*/*' } = headers;
  return mode === 'navigate' || accept.includes('text/html') || (mode === undefined && accept === '*/*');
}
