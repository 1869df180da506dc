// Reads what the middlewares of a Traefik router do to a request. Pure.
import type { DeclaredProtection } from '@idunn/release';
import { addressList, domainIn, type Label, listIn, mayProtect, prefixIn } from './reading.ts';

export interface Middleware {
  readonly name: string;
  /** Such as `basicauth`. `null` if no label defines the middleware, as with `auth@file`. */
  readonly kind: string | null;
  readonly options: ReadonlyMap<string, string>;
}

const LOGINS = ['basicauth', 'digestauth', 'forwardauth', 'plugin'];
const ADDRESS_LISTS = ['ipallowlist', 'ipwhitelist'];
/** The router does these by itself, or a website's settings say them. */
const APPLIED = ['chain', 'compress', 'redirectscheme', 'stripprefix', 'redirectregex'];
/** Without these, the container would get paths that it does not expect. */
const REWRITES = ['addprefix', 'replacepath', 'replacepathregex', 'stripprefixregex'];

export const withoutProvider = (name: string): string => name.replace(/@(?:docker|swarm)$/, '').toLowerCase();

export function definedMiddlewares(labels: readonly Label[]): readonly Middleware[] {
  const found = new Map<string, Middleware & { readonly options: Map<string, string> }>();
  for (const [key, value] of labels) {
    const [, name, kind = '', option = ''] = /^traefik\.http\.middlewares\.([^.]+)\.([^.]+)\.?(.*)/.exec(key) ?? [];
    if (name === undefined) continue;
    const middleware = found.get(`${name}.${kind}`) ?? { name, kind, options: new Map() };
    middleware.options.set(option, [middleware.options.get(option) ?? [], value].flat().join(','));
    found.set(`${name}.${kind}`, middleware);
  }
  return [...found.values()];
}

/** The middlewares with these names, and the members of each chain among them. */
export function resolveMiddlewares(names: readonly string[], defined: readonly Middleware[]): readonly Middleware[] {
  const wanted = new Set(names.map(withoutProvider));
  const resolved: Middleware[] = [];
  // The loop also visits the members of a chain, which it adds to the set.
  for (const name of wanted) {
    const found = defined.filter((one) => one.name === name);
    resolved.push(...(found.length > 0 ? found : [{ name, kind: null, options: new Map() }]));
    for (const { kind, options } of found)
      if (kind === 'chain')
        for (const one of listIn(options.get('middlewares') ?? '')) wanted.add(withoutProvider(one));
  }
  return resolved;
}

export function protectionOf({ name, kind, options }: Middleware): readonly DeclaredProtection[] {
  if (kind === null) return mayProtect(name) ? [{ kind: name }] : [];
  if (ADDRESS_LISTS.includes(kind)) return [addressList(kind, listIn(options.get('sourcerange') ?? ''))];
  return LOGINS.includes(kind) ? [{ kind }] : [];
}

/** Dokploy defines its redirect in a file, so only the name shows what that does. */
export const redirectsToHttps = ({ name, kind }: Middleware): boolean =>
  kind === null ? /redirect/.test(name) && /https/.test(name) && !mayProtect(name) : kind === 'redirectscheme';

/** Whether the middleware does something that is lost under Idunn's router, and is no protection. */
export const isLost = (middleware: Middleware): boolean =>
  protectionOf(middleware).length === 0 &&
  (middleware.kind === null ? !/https|gzip|compress/.test(middleware.name) : !APPLIED.includes(middleware.kind));

/** What the middlewares do to the paths under `path`. */
export function pathChange(middlewares: readonly Middleware[], path: string): 'none' | 'strips' | 'other' {
  const stripped = middlewares
    .filter(({ kind }) => kind === 'stripprefix')
    .flatMap(({ options }) => listIn(options.get('prefixes') ?? '').map(prefixIn));
  const overlaps = (one: string | null): boolean =>
    one === null || (one !== '' && (`${one}/`.startsWith(`${path}/`) || path.startsWith(`${one}/`)));
  if (middlewares.some(({ kind }) => REWRITES.includes(kind ?? ''))) return 'other';
  if (path !== '' && stripped.includes(path)) return 'strips';
  return stripped.some(overlaps) ? 'other' : 'none';
}

const SAMPLE_PATH = '/a/b';

/** Go's patterns never backtrack, but JavaScript's do. So only a short pattern with few plain repetitions is run. */
const isCheap = (pattern: string): boolean =>
  pattern.length <= 200 && !/\)[*+{]/.test(pattern) && (pattern.match(/[*+{]|[^(]\?|\|/g) ?? []).length <= 6;

/**
 * Tries a `redirectregex` on a URL of the domain. Returns the domain to which it sends the same path, or `null` if it
 * does anything else. A domain that is not redirected is its own result.
 */
export function redirectOf({ options }: Middleware, domain: string): string | null {
  const [pattern, replacement] = [options.get('regex') ?? '', options.get('replacement') ?? ''];
  if (!isCheap(pattern) || domain.length > 64) return null;
  try {
    const to = `https://${domain}${SAMPLE_PATH}`.replace(
      RegExp(pattern),
      replacement.replaceAll(/\$\{(\d)\}/g, '$$0$1'),
    );
    const url = URL.parse(to);
    return url?.pathname === SAMPLE_PATH && url.port === '' ? domainIn(url.hostname) : null;
  } catch {
    // The pattern has syntax that only Go knows.
    return null;
  }
}
