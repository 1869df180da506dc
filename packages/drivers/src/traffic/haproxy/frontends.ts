import type { RouteContract } from '@idunn/config';
import { addressText, placesOf, type RouteAddress } from '@idunn/router';
import { backendOf, type HaproxyContext, linkOf, stemOf } from './names.ts';

/** A route on one of its addresses. */
interface Tenant {
  readonly contract: RouteContract;
  readonly place: RouteAddress;
}

/** A condition that matches if the path equals the prefix or is below it. */
export const under = (prefix: string, path = 'path'): string => `{ ${path},concat(/) -m beg ${prefix}/ }`;

/** One frontend for each address, which the routes on it share. */
export function frontends(
  context: HaproxyContext,
  contracts: readonly RouteContract[],
): readonly (readonly string[])[] {
  const tenants = contracts.flatMap((contract) => placesOf(contract).map((place) => ({ contract, place })));
  return [...Map.groupBy(tenants, ({ place }) => place.text).values()].map((shared) => frontend(context, shared));
}

function frontend(context: HaproxyContext, tenants: readonly Tenant[]): readonly string[] {
  const [{ place, contract }] = tenants as [Tenant];
  const { host, port } = place.address;
  const isStream = place.kind === 'tcp' || place.kind === 'tls';
  const pairs = place.kind === 'redirect' ? [] : tenants.flatMap((tenant) => tenant.contract.tls?.certificates ?? []);
  const bind = [
    `bind ${addressText(place.address)}`,
    ...(host === '::' ? ['v4v6'] : []),
    ...(pairs.length > 0 ? ['ssl ssl-min-ver TLSv1.2'] : []),
    ...new Set(pairs.map((pair) => `crt '${linkOf(context, pair)}'`)),
    ...(place.kind === 'https' ? [contract.tls?.http2 === false ? 'alpn http/1.1' : 'alpn h2,http/1.1'] : []),
  ];
  const head = [`frontend idunn:${context.fleet}:${host}:${port}`, bind.join(' ')];
  if (isStream) {
    const idleMs = Math.max(...tenants.map((tenant) => tenant.contract.idleMs));
    const name = place.kind === 'tls' ? ['tcp-request session set-var(sess.name) ssl_fc_sni,lower'] : [];
    return [
      ...head,
      'mode tcp',
      'option tcplog',
      `timeout client ${idleMs}`,
      ...name,
      ...backendRules(context, tenants, 'sess'),
    ];
  }

  const isClosing = `{ date(0,ms),sub(proc.${stemOf(context)}_closing) lt 0 }`;
  return [
    ...head,
    'mode http',
    'option httplog',
    'timeout client 300s',
    'timeout http-request 30s',
    'timeout http-keep-alive 75s',
    `http-after-response set-header connection close if ${isClosing} !{ status 101 }`,
    'http-request set-var(txn.name) \'req.hdr(host),lower,regsub("[.]?(:[0-9]*)?$",)\'',
    ...(place.kind === 'redirect' ? redirects(tenants) : backendRules(context, tenants, 'txn')),
  ];
}

/** Each name with the condition that matches it: exact names first, then `*.` wildcards, then the catch-all. */
function byName(tenants: readonly Tenant[], scope: string): readonly (readonly [string, readonly Tenant[]])[] {
  const namesOf = ({ place }: Tenant): readonly string[] => (place.names.length === 0 ? [''] : place.names);
  const rank = (name: string): number => (name === '' ? 2 : name.startsWith('*') ? 1 : 0);
  const conditionOf = (name: string): string => {
    if (name === '') return 'TRUE';
    if (!name.startsWith('*')) return `{ var(${scope}.name) -m str ${name} }`;
    return `{ var(${scope}.name) -m reg '^[^.]+${name.slice(1).replaceAll('.', '[.]')}$' }`;
  };
  return [...new Set(tenants.flatMap(namesOf))]
    .sort((one, other) => rank(one) - rank(other))
    .map((name) => [conditionOf(name), tenants.filter((tenant) => namesOf(tenant).includes(name))]);
}

const redirects = (tenants: readonly Tenant[]): readonly string[] => [
  ...byName(tenants, 'txn').map(([nameCondition, [first]]) => {
    const port = first?.contract.listen.port === 443 ? '' : `:${first?.contract.listen.port}`;
    return `http-request redirect code 308 location https://%[var(txn.name)]${port}%[pathq] if ${nameCondition}`;
  }),
  'http-request return status 421',
];

const URL_DECODE = 'regsub("%(25)+","%",g),url_dec';
/** The path as the most lenient service would normalize it. An undecodable path leaves the variable unset. */
const NORMALIZED_PATH = `'path,${URL_DECODE},regsub("[\\\\\\\\]",/,g),regsub(";[^/]*",,g),regsub("/+",/,g)'`;

/**
 * Selects the backend by name, then by longest prefix. Refuses a path that a service could interpret as another
 * route's.
 */
function backendRules(context: HaproxyContext, tenants: readonly Tenant[], scope: 'sess' | 'txn'): readonly string[] {
  const answerWith = (status: number): string => `use_backend idunn:${context.fleet}::${status}`;
  const rules = byName(tenants, scope).flatMap(([nameCondition, sharing]) => {
    const sendTo = ({ contract }: Tenant): string =>
      `use_backend ${backendOf(context, contract.name)} if ${nameCondition}`;
    const prefixed = sharing
      .flatMap((tenant) => tenant.place.prefixes.map((prefix) => ({ prefix, tenant })))
      .sort((one, other) => other.prefix.length - one.prefix.length);
    const unprefixed = sharing.find(({ place }) => place.prefixes.length === 0);
    // A path is ambiguous if it cannot be decoded, has a dot segment, begins with two slashes, or falls under a prefix
    // only after normalization.
    const ambiguous = [
      '!{ var(txn.reading) -m found }',
      "{ var(txn.reading) -m reg '/[.][.]?([/#?]|$)' }",
      "{ path -m reg '^/[/\\\\]' }",
      ...prefixed.map(({ prefix }) => `${under(prefix, 'var(txn.reading)')} !${under(prefix)}`),
    ];
    return [
      ...(prefixed.length === 0
        ? []
        : ambiguous.map((condition) => `${answerWith(400)} if ${nameCondition} ${condition}`)),
      ...prefixed.map(({ prefix, tenant }) => `${sendTo(tenant)} ${under(prefix)}`),
      unprefixed === undefined ? `${answerWith(404)} if ${nameCondition}` : sendTo(unprefixed),
    ];
  });
  if (scope === 'sess') return rules;
  const hasPrefixes = tenants.some(({ place }) => place.prefixes.length > 0);
  const prepare = [
    `http-request set-var(txn.reading) ${NORMALIZED_PATH}`,
    'http-request del-header x-forwarded-prefix',
  ];
  return [...(hasPrefixes ? prepare : []), ...rules, answerWith(421)];
}

/** The backends for the error responses that a frontend generates itself. */
export const ownAnswers = ({ fleet }: HaproxyContext): readonly (readonly string[])[] =>
  [400, 404, 421].map((status) => [
    `backend idunn:${fleet}::${status}`,
    'mode http',
    `http-request return status ${status}`,
  ]);
