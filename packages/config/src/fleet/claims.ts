// What a binding's websites claim on their machine, so that the fleet can find clashes.

import { isClusterBinding } from '../binding/in-cluster.ts';
import type { BindingDocument } from '../binding/parse.ts';
import type { Binding } from '../binding/schema.ts';
import { type BindingWebsite, boundWebsites, websiteTable } from '../binding/websites.ts';
import { faultAt } from '../document/document.ts';
import type { ConfigFault } from '../document/fault.ts';

/** Websites that share a name must agree on HTTP/2, because the TLS handshake decides that before any path is known. */
export function checkSharedNames(bound: BindingDocument, others: Iterable<BindingDocument>): ConfigFault | null {
  const secured = boundWebsites(bound.binding).filter(({ tls }) => tls !== undefined);
  if (secured.length === 0) return null;
  for (const other of [...others, bound]) {
    if (other.binding.node !== bound.binding.node) continue;
    for (const theirs of boundWebsites(other.binding)) {
      const website = secured.find((one) => disagreeOnHttp2(one, theirs));
      if (website === undefined) continue;
      const path = [...websiteTable(website.key), 'tls'];
      const holder = other === bound ? theirs.name : other.binding.target;
      const message = `${path.join('.')}.http2: it must be the same as that of ${holder}, which shares a host name`;
      return faultAt(
        bound.document,
        path,
        'invalid-value',
        message,
        other.document.place([...websiteTable(theirs.key), 'tls']),
      );
    }
  }
  return null;
}

function disagreeOnHttp2(one: BindingWebsite, other: BindingWebsite): boolean {
  if (other.tls === undefined || (other.tls.http2 ?? true) === (one.tls?.http2 ?? true)) return false;
  if (other.listen.host !== one.listen.host || other.listen.port !== one.listen.port) return false;
  return one.names.length + other.names.length === 0 || one.names.some((name) => other.names.includes(name));
}

interface RouteClaim {
  readonly path: readonly string[];
  /** `name` is the host plus path prefix. It is `''` for the catch-all route, and `null` where names do not matter. */
  readonly key: { readonly address: string; readonly name: string | null };
  readonly kind: string;
  readonly message: string;
}

/** What a route claims: each website's names on its address, the addresses that redirect, and the one for links. */
export function routeClaims(binding: Binding): readonly RouteClaim[] {
  const claims = boundWebsites(binding).flatMap((website) => websiteClaims(binding, website));
  const { internal, prefixes } = binding.route ?? {};
  if (internal === undefined) return claims;
  const key = { address: `${internal.host}:${internal.port}`, name: prefixes?.[0] ?? '' };
  return [
    ...claims,
    { path: ['route', 'internal'], key, kind: 'http', message: `${key.address} is bound twice in the fleet` },
  ];
}

function websiteClaims(
  binding: Binding,
  { key, listen, redirect, tls, names, prefixes }: BindingWebsite,
): RouteClaim[] {
  const { driver = 'router', protocol = 'http' } = binding.route ?? {};
  const hasIngress = isClusterBinding(binding) && (names.length > 0 || prefixes !== undefined);
  const address = hasIngress ? `the ingress of ${binding.node}` : `${listen.host}:${listen.port}`;
  const through = driver === 'router' ? '' : ` through ${driver}`;
  const kind = (tls === undefined || hasIngress ? protocol : `${protocol} over TLS`) + through;
  const claimed = (names.length === 0 ? [''] : names)
    .flatMap((name) => (prefixes ?? ['']).map((prefix) => name + prefix))
    .map((name) => ({
      path: [...websiteTable(key), prefixes === undefined ? 'listen' : 'prefixes'],
      key: { address, name },
      kind,
      message:
        name === '' ? `${address} is bound twice in the fleet` : `${name} on ${address} is bound twice in the fleet`,
    }));
  if (redirect === undefined) return claimed;
  const from = { address: `${redirect.host}:${redirect.port}`, name: null };
  return [
    ...claimed,
    { path: [...websiteTable(key), 'redirect'], key: from, kind: `redirects${through}`, message: '' },
  ];
}
