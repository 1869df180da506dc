// Recognizes what keeps visitors out in the settings of Traefik and Caddy. Pure.

export interface Middleware {
  readonly name: string;
  /** Such as `basicauth`. `null` if no label defines the middleware, as with `auth@file`. */
  readonly kind: string | null;
  readonly options: ReadonlyMap<string, string>;
}

export const LOGINS = ['basicauth', 'digestauth', 'forwardauth', 'plugin'];
export const ADDRESS_LISTS = ['ipallowlist', 'ipwhitelist'];
export const CADDY_GUARD = /^(?:basic_?auth|forward_auth|authorize|client_auth|remote_ip|client_ip)$/;

const HARMLESS_NAME =
  /redirect|https|gzip|compress|headers?\b|hsts|cors|strip|rate-?limit|retry|buffer|\btls\b|\blogs?\b/i;
const GUARD_NAME = /auth|login|sso|oidc|allow|white|passw|protect|restrict/i;
const PRIVATE_NAME =
  /internal|intranet|private|admin|vpn|tailscale|tailnet|wireguard|(?<![a-z])(?:lan|local)(?![a-z])/i;

/** Whether a name says that something is for a private network or for the owner. */
export const isNamedPrivate = (name: string): boolean => PRIVATE_NAME.test(name);

/** A middleware or snippet that is defined elsewhere may protect the page, unless its name says what else it does. */
export const mayProtect = (name: string): boolean =>
  GUARD_NAME.test(name) || isNamedPrivate(name) || !HARMLESS_NAME.test(name);

export const listIn = (text: string): readonly string[] => text.match(/[^\s,]+/g) ?? [];

export const withoutProvider = (name: string): string => name.replace(/@(?:docker|swarm)$/, '').toLowerCase();

export function definedMiddlewares(labels: readonly (readonly [key: string, value: string])[]): readonly Middleware[] {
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

/** The middlewares with these names, and the members of each chain among them, in the order in which they apply. */
export function resolveMiddlewares(names: readonly string[], defined: readonly Middleware[]): readonly Middleware[] {
  const seen = new Set<string>();
  const resolved: Middleware[] = [];
  const pending = names.map(withoutProvider).toReversed();
  for (let name = pending.pop(); name !== undefined; name = pending.pop()) {
    if (seen.has(name)) continue;
    seen.add(name);
    const found = defined.filter((one) => one.name === name);
    resolved.push(...(found.length > 0 ? found : [{ name, kind: null, options: new Map() }]));
    for (const { kind, options } of found)
      if (kind === 'chain')
        pending.push(
          ...listIn(options.get('middlewares') ?? '')
            .map(withoutProvider)
            .toReversed(),
        );
  }
  return resolved;
}
