// Reads the directives of one site of Caddy: where its paths lead, and what protects them. Pure.
import { CADDY_GUARD, mayProtect } from '@idunn/config';
import type { DeclaredProtection } from '@idunn/release';
import type { Directive } from './caddyfile.ts';
import { addressList, domainIn, prefixIn } from './reading.ts';

export interface SiteReading {
  /** `isPartial` means that Idunn cannot tell which requests go there. */
  readonly proxies: { path: string; isText: boolean; stripsPath: boolean; upstream: string; isPartial: boolean }[];
  readonly protections: { path: string; isText: boolean; protection: DeclaredProtection }[];
  /** The names of the directives that Idunn's router does not apply. */
  readonly lost: Set<string>;
  redirectsTo?: string;
}

/** Where in a site a directive applies. */
interface Scope {
  readonly path: string;
  /** The path also matches a part of a segment, as `/admin*` does. */
  readonly isText: boolean;
  readonly stripsPath: boolean;
  readonly isPartial: boolean;
  readonly depth: number;
}

/** The router does these by itself. */
const APPLIED = ['encode', 'log'];
/** What Caddy means by `private_ranges`. */
const PRIVATE_RANGES = ['192.168.0.0/16', '172.16.0.0/12', '10.0.0.0/8', '127.0.0.0/8', 'fd00::/8', '::1'];
/** Snippets may import each other, so their expansion needs an end. */
const LIMIT = { depth: 16, directives: 4_096 } as const;

const wordsIn = ({ words, block }: Directive): readonly string[] => [...words, ...block.flatMap(wordsIn)];

const setsUsualHeader = ({ words: [name, header = ''] }: Directive): boolean =>
  name === 'header_up' && /^(?:X-Real-IP|X-Forwarded-(?:For|Proto|Host))$/i.test(header);

export function readSite(site: Directive, snippets: ReadonlyMap<string, Directive>): SiteReading {
  const reading: SiteReading = { proxies: [], protections: [], lost: new Set() };
  const refusing = new Set(namedRefusals(site));
  let count = 0;

  function read(directive: Directive, outer: Scope): void {
    const [name = '', ...rest] = directive.words;
    const matcher = /^[/*@]/.test(rest[0] ?? '') ? rest.shift() : undefined;
    const scope = narrowed(outer, matcher);
    const protect = (protection: DeclaredProtection) => reading.protections.push({ ...scope, protection });
    const snippet = name === 'import' ? snippets.get(`(${rest[0]})`) : undefined;
    const redirect = name === 'redir' ? /^https:\/\/([^/{]+)\{uri\}$/.exec(rest[0] ?? '')?.[1] : undefined;
    const guard = wordsIn(directive).find((word) => CADDY_GUARD.test(word));

    if (++count > LIMIT.directives || scope.depth > LIMIT.depth) {
      if (!reading.lost.has('import')) protect({ kind: 'import' });
      reading.lost.add('import');
    } else if (snippet !== undefined || ['handle', 'handle_path', 'route'].includes(name)) {
      const inner = { ...scope, stripsPath: scope.stripsPath || name === 'handle_path' };
      for (const one of (snippet ?? directive).block) read(one, inner);
    } else if (name === 'reverse_proxy') {
      reading.proxies.push({ ...scope, upstream: rest.length === 1 ? String(rest[0]) : '' });
      if (!directive.block.every(setsUsualHeader)) reading.lost.add('the options of reverse_proxy');
    } else if (name.startsWith('@') && guard !== undefined) {
      protect(refusing.has(name) ? allowedBy(guard, wordsIn(directive).slice(1)) : { kind: guard });
    } else if (guard !== undefined) protect({ kind: guard });
    else if (name === 'import' && mayProtect(rest[0] ?? '')) protect({ kind: `import-${rest[0]}` });
    else if (redirect !== undefined && scope.path === '' && !scope.isPartial && domainIn(redirect) !== null)
      reading.redirectsTo = redirect.toLowerCase();
    else if (name === 'tls' && rest.length === 1 && rest[0]?.includes('@') && directive.block.length === 0) return;
    else if (isRefusal(directive) && !usesAddresses(site, matcher)) protect({ kind: name });
    else if (!APPLIED.includes(name) && !name.startsWith('@') && !isRefusal(directive)) reading.lost.add(name);
  }

  for (const directive of site.block)
    read(directive, { path: '', isText: false, stripsPath: false, isPartial: false, depth: 0 });
  // Without its rewrites, the container would get paths that it does not expect.
  if (['rewrite', 'uri'].some((name) => reading.lost.has(name)))
    for (const one of reading.proxies) one.isPartial = true;
  return reading;
}

/** Only a matcher such as `/api/*` is a prefix. With any other, the scope stays as wide as it was. */
function narrowed(outer: Scope, matcher: string | undefined): Scope {
  const depth = outer.depth + 1;
  if (matcher === undefined || matcher === '*' || matcher === '/*') return { ...outer, depth };
  const path = outer.stripsPath ? null : prefixIn(matcher.replace(/\*$/, ''));
  const isPartial = outer.isPartial || path === null || !matcher.endsWith('*');
  const isText = path === null ? outer.isText : /[^/]\*$/.test(matcher);
  return { ...outer, depth, path: path ?? outer.path, isText, isPartial };
}

const isRefusal = ({ words: [name = '', ...rest] }: Directive): boolean =>
  name === 'abort' || (['respond', 'error'].includes(name) && rest.some((word) => /^40[134]$/.test(word)));

/** The named matchers whose requests the site turns away. */
const namedRefusals = ({ block }: Directive): readonly string[] =>
  block.flatMap((one) => (isRefusal(one) && one.words[1]?.startsWith('@') ? one.words[1] : namedRefusals(one)));

const usesAddresses = ({ block }: Directive, matcher: string | undefined): boolean =>
  block.some((one) => one.words[0] === matcher && wordsIn(one).some((word) => CADDY_GUARD.test(word)));

/** Reads `not remote_ip RANGE…`, the definition of a matcher whose requests are turned away. */
function allowedBy(kind: string, [not, name, ...ranges]: readonly string[]): DeclaredProtection {
  const expanded = ranges.flatMap((range) => (range === 'private_ranges' ? PRIVATE_RANGES : range));
  return not === 'not' && name === kind ? addressList(kind, expanded) : { kind };
}
