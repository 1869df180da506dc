// Reads what the middlewares of a Traefik router do to a request. Pure.
import { ADDRESS_LISTS, LOGINS, listIn, type Middleware, mayProtect } from '@idunn/config';
import type { DeclaredProtection, DeclaredRoute } from '@idunn/release';
import { addressList, domainIn, prefixIn } from './reading.ts';

type PathChange = Pick<DeclaredRoute, 'stripsPath' | 'addsPath'>;

/** The router does these by itself, or a website's settings say them. */
const APPLIED = ['chain', 'compress', 'retry', 'redirectscheme', 'stripprefix', 'addprefix', 'redirectregex'];
/** Without these, the container would get paths that it does not expect. */
const REWRITES = ['replacepath', 'replacepathregex', 'stripprefixregex'];

export function protectionOf({ name, kind, options }: Middleware): readonly DeclaredProtection[] {
  if (kind === null) return mayProtect(name) ? [{ kind: name }] : [];
  if (ADDRESS_LISTS.includes(kind)) return [addressList(kind, listIn(options.get('sourcerange') ?? ''))];
  return LOGINS.includes(kind) ? [{ kind }] : [];
}

/** Dokploy defines its redirect in a file, so only the name shows what that does. */
export const redirectsToHttps = ({ name, kind }: Middleware): boolean =>
  kind === null ? /redirect/.test(name) && /https/.test(name) && !mayProtect(name) : kind === 'redirectscheme';

/** The router sets these request headers by itself. */
const USUAL_HEADER = /^(?:customrequestheaders|sslproxyheaders)\.x-forwarded-(?:proto|host)$|^sslredirect$/;

/** Whether the middleware does something that is lost under Idunn's router, and is no protection. */
export function isLost(middleware: Middleware): boolean {
  const { name, kind, options } = middleware;
  if (protectionOf(middleware).length > 0) return false;
  if (kind === null)
    return !(redirectsToHttps(middleware) || /^(?:https(?:-?only)?|gzip|compress\w*)(?:@|$)/.test(name));
  return kind === 'headers' ? ![...options.keys()].every((key) => USUAL_HEADER.test(key)) : !APPLIED.includes(kind);
}

/** What the middlewares do to the paths under `path`, in their order. `null` if no website can do the same. */
export function pathChange(middlewares: readonly Middleware[], path: string): PathChange | null {
  const overlaps = (one: string | null): boolean =>
    one === null || (one !== '' && (one.startsWith(path) || path.startsWith(`${one}/`)));
  const change: PathChange = {};
  for (const { kind, options } of middlewares) {
    if (REWRITES.includes(kind ?? '')) return null;
    if (kind === 'addprefix') {
      const added = prefixIn(options.get('prefix') ?? '');
      if (added === null) return null;
      if (added !== '') change.addsPath = added + (change.addsPath ?? '');
    } else if (kind === 'stripprefix') {
      const stripped = listIn(options.get('prefixes') ?? '').map(prefixIn);
      if (change.addsPath !== undefined) return null;
      if (path !== '' && stripped.includes(path)) change.stripsPath = true;
      else if (stripped.some(overlaps)) return null;
    }
  }
  return change;
}

const SAMPLE_PATH = '/a/b';

/** Go's patterns never backtrack, but JavaScript's do. So only a short pattern with few plain repetitions is run. */
const isCheap = (pattern: string): boolean =>
  pattern.length <= 200 && !/\)[*+{]/.test(pattern) && (pattern.match(/[*+{]|[^(]\?|\|/g) ?? []).length <= 6;

/**
 * Tries a `redirectregex` on a URL of the domain. Returns the domain to which it sends the same path, or `null` if it
 * does anything else. A domain that is not redirected is its own result.
 */
export function redirectOf({ options }: Middleware, domain: string, scheme = 'https'): string | null {
  const [pattern, replacement] = [options.get('regex') ?? '', options.get('replacement') ?? ''];
  if (!isCheap(pattern) || domain.length > 64) return null;
  try {
    const to = `${scheme}://${domain}${SAMPLE_PATH}`.replace(
      RegExp(pattern),
      replacement.replaceAll(/\$\{(\d)\}/g, '$$0$1'),
    );
    const url = URL.parse(to);
    return url?.protocol === 'https:' && url.pathname === SAMPLE_PATH && url.port === ''
      ? domainIn(url.hostname)
      : null;
  } catch {
    // The pattern has syntax that only Go knows.
    return null;
  }
}

/**
 * Whether a `redirectregex` that leaves a domain's sample URL alone is about `www.` or HTTPS. Any other is about some
 * paths, such as `/.well-known/caldav`.
 */
export function isAboutHost(middleware: Middleware, domain: string): boolean {
  const twin = domain.startsWith('www.') ? domain.slice('www.'.length) : `www.${domain}`;
  return redirectOf(middleware, twin) === domain || redirectOf(middleware, domain, 'http') === domain;
}
