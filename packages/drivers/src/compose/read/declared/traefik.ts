// Reads Traefik's labels as its Docker provider does: routers, their services and their middlewares. Pure.
import {
  definedMiddlewares,
  isNamedPrivate,
  listIn,
  type Middleware,
  resolveMiddlewares,
  withoutProvider,
} from '@idunn/config';
import type { DeclaredProtection, DeclaredRoute, UnreadSetting } from '@idunn/release';
import type { ComposeModel } from '../../model.ts';
import {
  addressList,
  domainIn,
  dropped,
  joined,
  type Label,
  labelsOf,
  matchOf,
  namedPorts,
  type ProxyReading,
  portIn,
  prefixIn,
} from './reading.ts';
import { isAboutHost, isLost, pathChange, protectionOf, redirectOf, redirectsToHttps } from './traefik-middlewares.ts';
import { type RankedReading, withoutOutranked } from './traefik-priority.ts';
import { type Matcher, parseRule } from './traefik-rule.ts';
import { type TraefikSettings, traefikSettings } from './traefik-settings.ts';

const BY = 'Traefik';
const PUBLIC_ENTRY_POINT = /web|http|secure|ssl|tls|external|public|default|^wan$/;
/** The router does these in its own way. A project has no sticky sessions, which one container does not need. */
const APPLIED_OPTION = /^loadbalancer\.(?:server\.(?:port|scheme)$|healthcheck|responseforwarding|sticky)/;

type Options = ReadonlyMap<string, string>;

interface Container {
  readonly service: string;
  readonly labels: readonly Label[];
  /** Traefik takes the lowest port if no label names one. */
  readonly lowestPort: number | null;
}

interface Router {
  readonly name: string;
  readonly options: Options;
  /** Empty if it listens on all. */
  readonly entryPoints: readonly string[];
  readonly middlewares: readonly Middleware[];
}

interface Backend {
  readonly service: string;
  readonly port: number | null;
  /** Why Idunn's router cannot lead there. */
  readonly obstacle?: string;
  /** Traefik's `noop@internal`, for a router that only redirects. */
  readonly isNone?: true;
  /** Traefik itself would not serve it. */
  readonly isIgnored?: boolean;
  /** The options of its Traefik service that Idunn's router lacks. */
  readonly lost?: readonly string[];
}

export function readTraefik(model: ComposeModel): ProxyReading {
  const settings = traefikSettings(model);
  const containers = Object.entries(model.services)
    .map(([service, one]): Container => {
      return { service, labels: withJoinedLists(labelsOf(one)), lowestPort: namedPorts(one)[0] ?? null };
    })
    .filter((container) => !/^(?:f|false|0)$/i.test(enablingOf(container) ?? ''));
  const all = containers.flatMap(({ labels }) => labels);
  const defined = definedMiddlewares(all);
  const used = all.flatMap(([key, value]) => (/^traefik\..*\.middlewares$/.test(key) ? listIn(value) : []));
  const ranked = containers.flatMap((container) =>
    routersOf(container, defined, settings).flatMap((router): RankedReading[] => {
      const backend = backendOf(container, router.options, containers);
      const isIgnored = settings.needsEnabling && enablingOf(container) === undefined;
      const obstacle = isIgnored && { obstacle: 'lacks the label traefik.enable=true', isIgnored };
      return backend === null ? [] : [{ ...router, reading: readRouter(router, { ...backend, ...obstacle }) }];
    }),
  );
  const others = containers.map((container) => readOtherLabels(container, defined, used.map(withoutProvider)));
  return joined([...withoutOutranked(ranked), ...others]);
}

const enablingOf = ({ labels }: Container): string | undefined => labels.find(([key]) => key === 'traefik.enable')?.[1];

/** A list may be written item by item, as in `middlewares[0]`. */
const withJoinedLists = (labels: readonly Label[]): readonly Label[] =>
  Array.from(
    Map.groupBy(labels, ([key]) => key.replace(/\[\d+\]$/, '')),
    ([key, items]) => [key, items.map(([, value]) => value).join(',')],
  );

/**
 * A container's routers, with the middlewares of their entry points. Most routers for HTTPS have a second router that
 * only redirects HTTP to them. That one is left out, because it lacks their paths and middlewares, and would pass for
 * an open website.
 */
function routersOf(container: Container, defined: readonly Middleware[], settings: TraefikSettings): readonly Router[] {
  const routers = Array.from(tablesOf(container, 'routers'), ([name, options]): Router => {
    const entryPoints = listIn(options.get('entrypoints')?.toLowerCase() ?? '');
    const inherited = settings.entryMiddlewares
      .filter(({ entryPoint }) => entryPoints.length === 0 || entryPoints.includes(entryPoint))
      .flatMap(({ names }) => names);
    const middlewares = resolveMiddlewares([...inherited, ...listIn(options.get('middlewares') ?? '')], defined);
    return { name, options, entryPoints, middlewares };
  });
  const serving = routers.filter((router) => !(isPlainHttp(router) && router.middlewares.some(redirectsToHttps)));
  return serving.length > 0 ? serving : routers;
}

const isPlainHttp = ({ options, entryPoints }: Router): boolean =>
  entryPoints.length > 0 &&
  entryPoints.every((name) => /^(?:web|http|(?:web-?)?insecure)$/.test(name)) &&
  ![...options].some(([key, value]) => key.startsWith('tls') && value !== 'false');

/** The options of each `traefik.http.KIND.NAME`, by name. */
function tablesOf({ labels }: Container, kind: 'routers' | 'services'): ReadonlyMap<string, Options> {
  const tables = new Map<string, Map<string, string>>();
  for (const [key, value] of labels) {
    const [, found, name = '', option = ''] = /^traefik\.http\.(\w+)\.([^.]+)\.(.+)/.exec(key) ?? [];
    if (found === kind) tables.set(name, (tables.get(name) ?? new Map()).set(option, value));
  }
  return tables;
}

/** Where a router leads. `null` for Traefik's own pages, such as its dashboard. */
function backendOf(own: Container, router: Options, containers: readonly Container[]): Backend | null {
  const named = withoutProvider(router.get('service') ?? '');
  if (named === 'noop@internal') return { service: own.service, port: null, isNone: true };
  if (named.endsWith('@internal')) return null;
  const owner = [own, ...containers].find((one) => tablesOf(one, 'services').has(named)) ?? own;
  const tables = tablesOf(owner, 'services');
  const options = tables.get(named) ?? (tables.size === 1 ? [...tables.values()][0] : undefined);
  const { service } = owner;
  if (options === undefined && (tables.size > 1 || named.includes('@')))
    return { service, port: null, obstacle: 'names none of the file’s Traefik services' };
  const port = portIn(options?.get('loadbalancer.server.port')) ?? owner.lowestPort;
  const isPlain = (options?.get('loadbalancer.server.scheme') ?? 'http') === 'http';
  const lost = [...(options ?? [])].flatMap(([key, value]) =>
    APPLIED_OPTION.test(key) || (key === 'loadbalancer.passhostheader' && value === 'true') ? [] : key,
  );
  return { service, port, lost, ...(!isPlain && { obstacle: 'speaks TLS or HTTP/2 to its container' }) };
}

function protectionsOf({ options, entryPoints, middlewares }: Router): readonly DeclaredProtection[] {
  const checksClients = /mtls|client/i.test(options.get('tls.options') ?? '');
  const isPrivate = entryPoints.length > 0 && entryPoints.every(isNamedPrivate);
  return [
    ...middlewares.flatMap(protectionOf),
    ...(checksClients ? [{ kind: 'tls.options' }] : []),
    ...(isPrivate ? [{ kind: 'entrypoints' }] : []),
  ];
}

/** The settings of a router and its service that may keep visitors out, or change what they get. */
function lostOptions(router: Router, { lost = [] }: Backend): readonly UnreadSetting[] {
  const { name, options, entryPoints } = router;
  const isSpecial = entryPoints.length > 0 && !entryPoints.some((one) => PUBLIC_ENTRY_POINT.test(one));
  const kinds = protectionsOf(router).map(({ kind }) => kind);
  return [...lost, ...(isSpecial ? ['entrypoints'] : []), ...(options.has('tls.options') ? ['tls.options'] : [])]
    .filter((key) => !kinds.includes(key))
    .map((key) =>
      dropped(['traefik', 'router', name, key], `Idunn does not apply ${key} of Traefik’s router ${name}.`),
    );
}

function readRouter(router: Router, backend: Backend): ProxyReading {
  const [{ service, port }, { options, middlewares }] = [backend, router];
  const protections = protectionsOf(router);
  const rule = options.get('rule');
  const alternatives = rule === undefined ? [[]] : parseRule(rule);
  const isOnlyRedirect = middlewares.length > 0 && middlewares.every(redirectsToHttps);

  const readings = (alternatives ?? [[]]).map((matchers): ProxyReading => {
    const place = placeOf(matchers, protections.length > 0);
    const { domain, path } = place;
    const change = pathChange(middlewares, path);
    const redirects = middlewares.filter(({ kind }) => kind === 'redirectregex');
    const targets = redirects.map((one) => (domain === null ? null : redirectOf(one, domain)));
    const redirectsTo = targets.find((one) => one !== null && one !== domain);
    const obstacle =
      (alternatives === null ? 'has a rule that Idunn cannot read' : undefined) ??
      backend.obstacle ??
      place.obstacle ??
      (change === null ? 'rewrites paths' : undefined);
    // A router that only sends all of HTTP to HTTPS is no website, and no loss.
    if (isOnlyRedirect && (obstacle !== undefined || domain === null || backend.isNone)) return joined([]);
    const ofRouter = (text: string): UnreadSetting =>
      backend.isIgnored ? { text } : dropped(['traefik', 'router', router.name], text);
    if (backend.isNone && (!redirectsTo || obstacle !== undefined))
      return {
        routes: [],
        unread: [ofRouter(`Idunn does not apply Traefik’s router ${router.name}, which has no container.`)],
      };
    const route: DeclaredRoute = {
      by: BY,
      service,
      port,
      domain,
      path,
      ...(place.matchesText && { matchesText: true }),
      ...change,
      ...(redirectsTo && { redirectsTo }),
      protections: [...protections, ...place.protections],
      ...((obstacle !== undefined || rule === undefined) && { isPartial: true }),
    };
    if (obstacle !== undefined) {
      const text = `Traefik’s router ${router.name} ${obstacle}, so Idunn proposes no website for it.`;
      return { routes: [route], unread: [ofRouter(text)] };
    }
    const isLostRedirect = (one: Middleware, at: number): boolean =>
      domain === null || targets[at] === null || (targets[at] === domain && !isAboutHost(one, domain));
    const lost = [...middlewares.filter(isLost), ...redirects.filter(isLostRedirect)].map(({ name, kind }) =>
      dropped(
        ['traefik', 'middleware', name],
        `Idunn does not apply Traefik’s middleware ${name}${kind ? ` (${kind})` : ''}.`,
      ),
    );
    return { routes: [route], unread: [...lost, ...lostOptions(router, backend)] };
  });
  return joined(readings);
}

interface Place extends Pick<DeclaredRoute, 'matchesText'> {
  readonly domain: string | null;
  readonly path: string;
  readonly protections: readonly DeclaredProtection[];
  readonly obstacle?: string;
}

/**
 * The domain and path that include all requests which satisfy the matchers. A single `Path` becomes a prefix only if it
 * is protected: then the wider match closes more, and otherwise it would open more.
 */
function placeOf(matchers: readonly Matcher[], isProtected: boolean): Place {
  const named = (...names: string[]) => matchers.filter(({ name, isNegated }) => !isNegated && names.includes(name));
  const [hosts, clients] = [named('host', 'hostheader'), named('clientip')];
  const paths = isProtected ? named('pathprefix', 'path') : named('pathprefix');
  const domain = hosts.length === 1 ? domainIn(hosts[0]?.value ?? '') : null;
  const path = paths.length === 1 ? prefixIn(paths[0]?.value ?? '') : null;
  const understood = [...clients, ...(domain === null ? [] : hosts), ...(path === null ? [] : paths)];
  const other = matchers.find((one) => !understood.includes(one));
  const excludesClients = matchers.some(({ name, isNegated }) => name === 'clientip' && isNegated);
  return {
    domain,
    path: path ?? '',
    ...(path !== null && paths[0]?.name === 'pathprefix' && matchOf(paths[0].value)),
    protections: [
      ...clients.map(({ value }) => addressList('clientip', [value])),
      ...(excludesClients ? [{ kind: 'clientip' }] : []),
    ],
    ...(other && { obstacle: `has a condition that Idunn cannot follow (${other.isNegated ? '!' : ''}${other.name})` }),
  };
}

/** Reads the labels that belong to no HTTP router. Their protections count for the whole container. */
function readOtherLabels(
  { service, labels }: Container,
  defined: readonly Middleware[],
  used: readonly string[],
): ProxyReading {
  // Coolify applies a middleware that a service defines, even if no label of a router names it.
  const implied = [
    ...definedMiddlewares(labels).flatMap(({ name }) => (used.includes(name) ? [] : name)),
    ...labels.flatMap(([key, value]) => (key === 'coolify.traefik.middlewares' ? listIn(value) : [])),
  ];
  const has = (pattern: RegExp): boolean => labels.some(([key]) => pattern.test(key));
  const protections = [
    ...resolveMiddlewares(implied, defined).flatMap(protectionOf),
    ...labels.flatMap(([key]) => {
      const [, ofVersionOne] = /^traefik\.(?:.+\.)?(frontend\.(?:auth|whitelist))/.exec(key) ?? [];
      return ofVersionOne === undefined ? [] : { kind: ofVersionOne };
    }),
  ];
  const whole = { by: BY, service, port: null, domain: null, path: '', protections, isPartial: true } as const;
  return {
    routes: protections.length === 0 ? [] : [whole],
    unread: [
      ...(has(/^traefik\.(?:.+\.)?frontend\./)
        ? [dropped(['traefik', 'frontend', service], `Idunn does not read the labels of Traefik 1 on ${service}.`)]
        : []),
      ...(has(/^traefik\.(?:tcp|udp)\./)
        ? [
            dropped(
              ['traefik', 'tcp', service],
              `Idunn does not apply Traefik’s TCP and UDP routers of ${service}, or their address lists.`,
            ),
          ]
        : []),
    ],
  };
}
