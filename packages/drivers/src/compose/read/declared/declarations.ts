// Collects what a project declares for other proxies, and finds the proxies that it runs itself. Pure.
import { posix } from 'node:path';
import type { DeclaredProxy, ProjectDeclarations } from '@idunn/release';
import { type ComposeModel, type ModelService, unescaped } from '../../model.ts';
import { TREE_PATH } from '../../names.ts';
import type { TemplateSite } from '../coolify/sites.ts';
import { itemsOf, tableOf, textOf } from '../grants/findings.ts';
import { hasAutomaticHttps, readCaddyfile, readCaddyLabels } from './caddy.ts';
import { type Directive, parseCaddyfile } from './caddyfile.ts';
import { readCoolify } from './coolify.ts';
import { readNginxProxy } from './nginx-proxy.ts';
import { dropped, labelsOf, type ProxyReading, variableOf } from './reading.ts';
import { readTraefik } from './traefik.ts';

/** The text of a file that Git tracks, by its path in the tree. */
export type ReadTracked = (path: string) => string | undefined;

const CADDYFILE = '/etc/caddy/Caddyfile';
/** The places where a proxy finds settings that no label shows, such as nginx-proxy's password files. */
const OWN_SETTINGS = /traefik\.(?:ya?ml|toml)$|^\/etc\/traefik\/?$|Caddyfile|\/htpasswd|\/conf\.d\/.|\/vhost\.d\/./;

/** `runs` and `companion` match a container's image or command. */
const LABEL_READERS = [
  { title: 'Traefik', read: readTraefik, runs: /^traefik |--providers\.docker/, companion: /certs-dumper/ },
  { title: 'Caddy', read: readCaddyLabels, runs: /caddy-docker-proxy|\bdocker-proxy\b/, companion: null },
  { title: 'nginx-proxy', read: readNginxProxy, runs: /^nginx-proxy |^docker-gen /, companion: /-companion / },
] as const;

interface Found {
  readonly reading: ProxyReading;
  readonly proxy?: DeclaredProxy;
}

export function declarationsOf(
  model: ComposeModel,
  sites: readonly TemplateSite[],
  read: ReadTracked,
): ProjectDeclarations {
  const found: readonly Found[] = [
    { reading: readCoolify(model, sites) },
    ...LABEL_READERS.map((reader) => withOwnProxy(model, reader)),
    ...Object.keys(model.services).flatMap((name) => plainCaddy(model, name, read) ?? []),
  ];
  const appliedBy = ({ proxy }: Found) => proxy && { proxy: proxy.service };
  return {
    routes: found.flatMap((one) => one.reading.routes.map((route) => ({ ...route, ...appliedBy(one) }))),
    unread: found.flatMap((one) => one.reading.unread.map((setting) => ({ ...setting, ...appliedBy(one) }))),
    proxies: found.flatMap(({ proxy }) => proxy ?? []),
  };
}

/** The image's name and the command. `traefik/whoami` is no proxy, so only the last part of the name counts. */
function programOf(name: string, { image, build, command }: ModelService): string {
  const program = build ? name : (image?.split('/').at(-1)?.split(/[:@]/)[0] ?? '');
  return `${program} ${itemsOf(command).map(textOf).join(' ')}`;
}

function withOwnProxy(model: ComposeModel, { title, read, runs, companion }: (typeof LABEL_READERS)[number]): Found {
  const reading = read(model);
  const services = Object.entries(model.services);
  const [name, service] = services.find((one) => runs.test(programOf(...one))) ?? [];
  if (name === undefined || service === undefined) return { reading };

  const settings = [programOf(name, service), ...Object.keys(service.environment ?? {})].join(' ');
  const hasOwnSettings =
    service.build !== undefined ||
    /providers[._](?:file|http)|configfile|defaultrule|entrypoints[._][\w-]+[._]http[._]middlewares/i.test(settings) ||
    mountTargets(service).some((target) => OWN_SETTINGS.test(target));
  const own = hasOwnSettings ? [dropped(['settings', name], `${name} has settings that Idunn does not read.`)] : [];
  const unread = [...reading.unread, ...own];
  const companions = services.flatMap(([other, one]) => (companion?.test(programOf(other, one)) ? other : []));
  const hasRedirect = services.some(([, one]) => labelsOf(one).some(([key]) => key.includes('.redirectscheme.')));
  const redirectsToHttps = {
    Traefik: (hasRedirect || /redirections/i.test(settings)) && !/forwardedheaders/i.test(settings),
    Caddy: services.some(([, one]) => labelsOf(one).some(([key, to]) => /^caddy(?:_\d+)?$/.test(key) && isNamed(to))),
    'nginx-proxy': companions.length > 0,
  }[title];
  return {
    reading: { ...reading, unread },
    proxy: { service: name, title, companions, onlyRoutes: onlyRoutes({ ...reading, unread }), redirectsToHttps },
  };
}

const isNamed = (addresses: string): boolean => hasAutomaticHttps([{ words: [addresses], block: [] }]);

/** A password is not the same as the proxy's own logins, so a proxy that checks one does more than route. */
const onlyRoutes = ({ routes, unread }: ProxyReading): boolean =>
  routes.length > 0 &&
  unread.length === 0 &&
  routes.every(({ isPartial, protections }) => !isPartial && protections.every(({ allow }) => allow !== undefined));

const mountTargets = (service: ModelService): readonly string[] =>
  [...(service.volumes ?? []), ...itemsOf(service['configs'] ?? [])].map((one) => textOf(tableOf(one)['target']));

/** Reads a container of Caddy's own image, if its Caddyfile leads to other containers. */
function plainCaddy(model: ComposeModel, name: string, read: ReadTracked): Found | null {
  const service = model.services[name] ?? {};
  const blocks = programOf(name, service).startsWith('caddy ') ? caddyfileOf(model, service, read) : null;
  if (blocks === null) return null;
  const { routes, unread } = readCaddyfile(model, name, blocks);
  const reading = { routes, unread };
  if (routes.every((route) => route.service === name)) return null;
  const traits = { onlyRoutes: onlyRoutes(reading), redirectsToHttps: hasAutomaticHttps(blocks) };
  return { reading, proxy: { service: name, title: 'Caddy', companions: [], ...traits } };
}

function caddyfileOf({ configs = {} }: ComposeModel, service: ModelService, read: ReadTracked) {
  const command = itemsOf(service['command'] ?? []).map(textOf);
  if (command.includes('reverse-proxy')) {
    const option = (name: string) => new RegExp(`--${name}[ =](\\S+)`).exec(command.join(' '))?.[1] ?? '';
    const proxy: Directive = { words: ['reverse_proxy', option('to')], block: [] };
    return [{ words: [option('from') || 'localhost'], block: [proxy] }];
  }
  if (command.some((word) => word.includes('config')) && !command.join(' ').includes(CADDYFILE)) return null;

  const inTree = (path: string): string | undefined =>
    path.startsWith(`${TREE_PATH}/`) ? read(posix.relative(TREE_PATH, unescaped(path))) : undefined;
  const mounted = (service.volumes ?? []).flatMap(({ source = '', target }) => {
    const rest = posix.relative(target, CADDYFILE);
    return rest.startsWith('..') ? [] : (inTree(posix.join(source, rest)) ?? []);
  });
  const configured = itemsOf(service['configs'] ?? []).flatMap((item) => {
    const { source, target } = tableOf(item);
    const config = target === CADDYFILE ? configs[textOf(source)] : undefined;
    return config === undefined ? [] : (inTree(config.file ?? '') ?? textOf(config['content']));
  });
  const [text] = [...configured, ...mounted];
  return text === undefined ? null : parseCaddyfile(text, (name) => variableOf(service, name));
}
