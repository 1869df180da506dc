// Checks the rules between the keys of `[route]`, and of each further website.

import { type Document, faultAt } from '../document/document.ts';
import type { ConfigFault } from '../document/fault.ts';
import type { Sections } from '../document/sections.ts';
import type { BoundRoute } from '../proxies/rules.ts';
import type { BindingShape } from './schema.ts';
import { type BindingWebsite, boundWebsites, WEBSITE_LIMIT, websiteTable } from './websites.ts';

export function checkRoute(document: Document, binding: Sections<BindingShape>): ConfigFault[] {
  const { route } = binding;
  const isStream = ({ key }: BindingWebsite): boolean => key === null && route?.protocol === 'tcp';
  return [
    ...boundWebsites(binding).flatMap((website) => [
      ...checkTls(document, website, isStream(website)),
      ...checkAddress(document, website, isStream(website)),
    ]),
    ...(route === undefined ? [] : checkProtocol(document, route)),
    ...checkFurtherWebsites(document, binding),
  ];
}

/** Returns a function that makes the fault for a field of `table`, and points to a related one. */
const faultsIn =
  (document: Document, table: readonly string[]) =>
  (field: string, message: string, related: string): ConfigFault =>
    faultAt(
      document,
      [...table, ...field.split('.')],
      'invalid-value',
      `${table.join('.')}.${field}: ${message}`,
      document.place([...table, related]),
    );

function checkProtocol(document: Document, route: BoundRoute): ConfigFault[] {
  const not = faultsIn(document, ['route']);
  const faults: ConfigFault[] = [];
  const streams = route.protocol === 'tcp';
  if (streams && route.names.length > 0 && route.tls === undefined) {
    faults.push(not('names', 'a TCP stream carries a name only with TLS, and there is no [route.tls]', 'protocol'));
  }
  if (streams && route.redirect !== undefined) {
    faults.push(not('redirect', 'only http is redirected', 'protocol'));
  }
  const forRequests = {
    'limits.body_bytes': route.limits?.body_bytes,
    'limits.first_byte_ms': route.limits?.first_byte_ms,
    trusted_proxies: route.trusted_proxies?.[0],
    prefixes: route.prefixes,
    add_prefix: route.add_prefix,
    internal: route.internal,
    password: route.password,
    login: route.login,
    name_redirects: route.name_redirects,
    'tls.http2': route.tls?.http2,
  };
  for (const [field, value] of Object.entries(forRequests)) {
    if (streams && value !== undefined) faults.push(not(field, 'it is for http; a stream has no requests', 'protocol'));
  }
  if (streams && typeof route.sticky === 'string') {
    faults.push(not('sticky', 'a stream has no cookies; sticky = true goes by the address', 'protocol'));
  }
  if (!streams && route.proxy_protocol) {
    faults.push(not('proxy_protocol', 'it is for streams; a request names its client in X-Forwarded-For', 'protocol'));
  }
  if (route.internal && [route.listen.port, route.redirect?.port].includes(route.internal.port)) {
    faults.push(not('internal', 'it needs a port of its own', 'listen'));
  }
  return faults;
}

function checkAddress(document: Document, website: BindingWebsite, isStream: boolean): ConfigFault[] {
  const { listen, redirect, names, name_redirects: redirects = {} } = website;
  const [table, not] = [websiteTable(website.key).join('.'), faultsIn(document, websiteTable(website.key))];
  const faults: ConfigFault[] = [];
  if (!isStream && redirect !== undefined && website.tls === undefined) {
    faults.push(not('redirect', `it leads to https, and there is no [${table}.tls]`, 'listen'));
  }
  for (const [from, to] of Object.entries(redirects)) {
    const areNames = [from, to].every((name) => names.includes(name) && !name.startsWith('*'));
    if (areNames && redirects[to] === undefined) continue;
    faults.push(not('name_redirects', `${table}.names must list ${from} and ${to}, which must not redirect`, 'names'));
  }
  if (website.login !== undefined && website.password !== undefined) {
    faults.push(not('login', `a website has a login or a password, so take one out of [${table}]`, 'password'));
  }
  if (website.strip_prefix === true && website.prefixes === undefined) {
    faults.push(not('strip_prefix', `there are no ${table}.prefixes to strip`, 'listen'));
  }
  if (redirect?.port === listen.port && redirect.host === listen.host) {
    faults.push(not('redirect', 'it is the address of the route itself', 'listen'));
  }
  return faults;
}

/** Certificates come from files or from ACME. ACME can validate only an exact host name of an HTTP route. */
function checkTls(document: Document, { key, tls, names }: BindingWebsite, isStream: boolean): ConfigFault[] {
  if (tls === undefined) return [];
  const table = websiteTable(key);
  const label = table.join('.');
  const at = (field: string): string[] => [...table, 'tls', field];
  if (tls.acme !== true) {
    const missing = (['certificate', 'key'] as const).filter((field) => tls[field] === undefined);
    return missing.map((field) =>
      faultAt(
        document,
        at(field),
        'missing-field',
        `${label}.tls.${field} is missing: name both files, or set acme = true`,
      ),
    );
  }
  const faults: ConfigFault[] = [];
  const not = (path: readonly (string | number)[], message: string): void =>
    void faults.push(faultAt(document, path, 'invalid-value', `${label}.${message}`, document.place(at('acme'))));
  for (const [field, value] of Object.entries({ certificate: tls.certificate, key: tls.key, more: tls.more[0] })) {
    if (value !== undefined) not(at(field), `tls.${field}: with acme = true Idunn keeps the certificates`);
  }
  if (isStream) not([...table, 'protocol'], 'protocol: only an http route answers the challenges of ACME');
  if (names.length === 0) not([...table, 'names'], 'names: ACME needs the host names to order certificates for');
  names.forEach((name, index) => {
    const path = [...table, 'names', index];
    if (name.startsWith('*.')) {
      not(path, `names: ${name} is a wildcard; with acme = true list each name, or use certificate files`);
    } else if (/(?:^|\.)\d+$/.test(name))
      not(path, `names: ${name} is an address, and ACME is asked only for host names`);
  });
  return faults;
}

function checkFurtherWebsites(document: Document, { route, compose }: Sections<BindingShape>): ConfigFault[] {
  const count = Object.keys(compose?.websites ?? {}).length;
  const not = (why: string): ConfigFault[] => [
    faultAt(document, ['compose', 'websites'], 'invalid-value', `compose.websites: ${why}`),
  ];
  if (count === 0) return [];
  if (!Object.hasOwn(document.value, 'route'))
    return not('the first website is [route] with compose.website; write that one first');
  if (route?.protocol === 'tcp') return not('further websites need a [route] with protocol = "http"');
  return count < WEBSITE_LIMIT
    ? []
    : not(`a project has at most ${WEBSITE_LIMIT} websites, and this one has ${count + 1}`);
}
