// Classifies each service of a compose file as a server, a proxy, a worker, or a program with a port. The service's
// name is never used for that, and an image's name must match as a whole.

import { type NamedServer, SERVER_KINDS, SERVERS } from '@idunn/kernel';
import { migrates } from '../declared/files.ts';
import { nameOfImage } from '../names.ts';
import type { ComposeValue } from './interpolate.ts';
import type { ComposeService } from './service.ts';

/**
 * Images that Idunn replaces with its own server. Only these publishers match, because others add extensions or modules
 * that a plain server would lack.
 */
const SERVER_IMAGE = new RegExp(
  '^(?:[\\w-]+[.:][\\w.:-]+/)?(?:(?:docker/)?library/|(?:bitnami(?:legacy)?|pgvector|ankane|postgis|mysql|valkey|' +
    'linuxserver)/)?(postgres|pgvector|postgis|mysql|mariadb|redis|valkey)(?:ql|-server)?(?::([^@]*))?(?:@.*)?$',
);
const PROXIES = ['traefik', 'caddy', 'caddy-docker-proxy', 'nginx-proxy', 'acme-companion'];
export const DATABASE_IMAGE = new RegExp(
  '^(?:postgres(?:ql)?|postgis|pgvector|pgbouncer|timescaledb.*|mysql.*|mariadb|percona.*|' +
    'mongo(?:db.*)?|redis(?:-stack.*)?|valkey|keydb|dragonfly|memcached|elasticsearch|opensearch|' +
    'clickhouse.*|cassandra|couchdb|cockroach|neo4j|rabbitmq|kafka|etcd)$',
);
/** Images of tools that run beside an app. Visitors do not come for them. */
export const HELPER_IMAGE = new RegExp(
  '^(?:adminer|pgadmin4?|phpmyadmin|pgweb|mongo-express|redis-?(?:commander|insight)|mail(?:hog|pit|' +
    'catcher|dev)|minio|mc|localstack|meilisearch|kibana|grafana|prometheus|flower|watchtower)$',
);
export const WEB_PORTS = [80, 8080, 3000, 8000, 5000];
/** The ports of images that files seldom name, since only other services call them. */
const USUAL_PORTS: Readonly<Record<string, number>> = {
  mongo: 27_017,
  rabbitmq: 5_672,
  memcached: 11_211,
  elasticsearch: 9_200,
  meilisearch: 7_700,
  'clickhouse-server': 8_123,
};
/** Well-known ports that carry no HTTP. */
const NON_HTTP_PORTS = [
  21, 22, 25, 53, 389, 443, 587, 993, 1433, 1883, 3306, 4222, 4317, 5432, 5672, 6379, 9092, 11211, 25565, 27017, 50051,
];

export const imageOf = ({ image }: ComposeService): string => image?.text ?? '';
export const speaksHttp = (port: number | undefined): boolean => !NON_HTTP_PORTS.includes(port ?? 80);
/** The name of a service's ready-made image. Empty for a build, whose `image` only names the result. */
const readyImageName = (service: ComposeService): string =>
  service.build === undefined ? nameOfImage(imageOf(service)) : '';
export const isProxy = (service: ComposeService): boolean => PROXIES.includes(readyImageName(service));

/** The server that a service runs, or `null`. `version` is the tag's major version, if Idunn supports it. */
export function serverIn(service: ComposeService): NamedServer | null {
  const [, name, tag = ''] = (service.build === undefined && SERVER_IMAGE.exec(imageOf(service))) || [];
  if (name === undefined) return null;
  const kind = SERVER_KINDS.find((candidate) => candidate === name) ?? 'postgres';
  const major = Number.parseInt(name === 'pgvector' ? (tag.split('pg')[1] ?? '') : tag, 10);
  return { kind, version: major >= (SERVERS[kind].oldestMajor ?? Infinity) ? String(major) : undefined };
}

export const mayBeApp = (service: ComposeService): boolean =>
  !isProxy(service) &&
  ![DATABASE_IMAGE, HELPER_IMAGE].some((names) => names.test(readyImageName(service))) &&
  (service.ports.length === 0 || service.ports.some(({ target }) => speaksHttp(target)));

const isCalled = (service: ComposeService, services: readonly ComposeService[]): boolean =>
  isPublic(service) || services.some((other) => other !== service && mentionsOf(service, other.environment).length > 0);

const sourceOf = ({ build, image }: ComposeService): string =>
  build === undefined ? (image?.text ?? '') : JSON.stringify({ ...build, args: [...build.args] });

/** The services that run the build or image of `leader` with a command of their own, and that nobody calls. */
export const tasksBeside = (leader: ComposeService, services: readonly ComposeService[]): readonly ComposeService[] =>
  services.filter(
    (service) =>
      service !== leader &&
      !isCalled(service, services) &&
      (service.command ?? service.entrypoint)?.[0] !== undefined &&
      commandLine(service) !== commandLine(leader) &&
      (sourceOf(service) === sourceOf(leader) || (!service.build && imageOf(service) === imageOf(leader))),
  );

const commandLine = ({ entrypoint = [], command = [] }: ComposeService): string =>
  [...entrypoint, ...command].map(({ text }) => text).join(' ');

export const isPermanent = ({ restart, written }: ComposeService): boolean =>
  ['always', 'unless-stopped', 'any'].includes(restart) || (restart === '' && 'deploy' in written);

/** The last command of a service's line. Only that counts, because a worker that first migrates is still a worker. */
const lastCommand = (service: ComposeService): string =>
  commandLine(service)
    .trim()
    .split(/&&|[;\n](?!$)/)
    .at(-1) ?? '';

export function runsOnce(service: ComposeService, services: readonly ComposeService[]): boolean {
  if (services.some(({ dependsOn }) => dependsOn.get(service.name) === 'service_completed_successfully')) return true;
  if (isPermanent(service) || service.ports.length > 0 || isCalled(service, services)) return false;
  const neverRestarts = ({ restart }: ComposeService): boolean => ['no', 'none', 'false'].includes(restart);
  // `restart: no` marks a one-off task only if no public service has restarts turned off too.
  return (neverRestarts(service) && !services.filter(isPublic).some(neverRestarts)) || migrates(lastCommand(service));
}

/** Chooses the release command among the tasks that run once. A task that migrates is preferred. */
export function releaseAmong(tasks: readonly ComposeService[], services: readonly ComposeService[]) {
  const once = tasks.filter((task) => runsOnce(task, services));
  return once.find((task) => migrates(commandLine(task))) ?? once[0];
}

/** The port to which a proxy forwards, according to a label or a variable of the service. */
function proxiedPort({ labels, environment }: ComposeService): number | undefined {
  const setting = [...labels, ...environment].find(([name]) =>
    /server\.port$|reverse_proxy$|^VIRTUAL_PORT$/.test(name),
  );
  return Number(/\d+(?=\W*$)/.exec(setting?.[1].text ?? '')?.[0]) || undefined;
}

/** Whether visitors could reach the service, by a published port or through a proxy. */
export const isPublic = ({ ports, labels, environment }: ComposeService): boolean =>
  ports.some(({ isPublished }) => isPublished) ||
  [...labels.keys(), ...environment.keys()].some((name) => /^traefik\..*\.rule$|^caddy|^VIRTUAL_HOST$/.test(name));

/** Whether anything shows that the port speaks HTTP. A compose file seldom declares the protocol. */
export function showsHttp(
  service: ComposeService,
  port: number | undefined,
  services: readonly ComposeService[],
): boolean {
  const check = service.healthcheck?.map(({ text }) => text).join(' ') ?? '';
  const calls = services.flatMap(({ environment }) => mentionsOf(service, environment));
  return (
    (port !== undefined && [...WEB_PORTS, proxiedPort(service)].includes(port)) ||
    (check.includes('http://') && check.includes(`:${port}`)) ||
    calls.some((call) => call.port === port && call.before.endsWith('http://'))
  );
}

/** Sorts the services by how likely visitors come for them. Each criterion outweighs all the later ones. */
export function byRank(services: readonly ComposeService[]): readonly ComposeService[] {
  const rank = (service: ComposeService): number =>
    [
      mayBeApp(service) && !runsOnce(service, services),
      isPublic(service),
      service.ports.some(({ published }) => published === 80),
      service.build !== undefined,
      portsOf(service, []).some((port) => showsHttp(service, port, services)),
      // A service that another public service depends on is a backend, and ranks lower.
      !services.some((other) => isPublic(other) && !isProxy(other) && other.dependsOn.has(service.name)),
      service.ports.length > 0,
      service.command === undefined,
    ].reduce((sum, isMet) => sum * 2 + Number(isMet), 0);
  return services.toSorted((one, other) => rank(other) - rank(one));
}

/** Where a variable leads to a service. `port` is `undefined` if the variable names none. */
export interface HostMention {
  readonly variable: string;
  readonly host: string;
  readonly port: number | undefined;
  /** The text around host and port. */
  readonly before: string;
  readonly after: string;
}

/** An unset variable stays as `${NAME}`, so that two services that use it still agree. */
export const comparable = ({ text, shown, unset }: ComposeValue): string => (unset ? shown : text);

/** Text that only a host can follow, as in `redis://cache`, `ada@db`, `tcp(db)` and `Server=db`. */
const HOST_PREFIX = String.raw`://|@|tcp\(|(?:host|server|source)=`;
/** A number, or an unset variable. */
const PORT = String.raw`\d+|\$\{\w+\}`;
const ADDRESS_VARIABLE = /HOST|SERVER|ADDR|ENDPOINT|UR[LI]$|NODES?$|SEEDS|UPSTREAM/i;
/** These variables may name a host, but the app does not connect to it. */
const NON_CONNECTION_VARIABLE = /ALLOWED|TRUSTED|ORIGINS|NO_PROXY|EMAIL$/i;

/** Matches a host name of the service as a whole word. The groups are the `HOST_PREFIX`, the host and the port. */
function hostPattern(service: ComposeService): RegExp {
  const names = service.hosts.map((host) => host.replaceAll(/\W/g, '\\$&'));
  // Compose also resolves the service as NAME.PROJECT_NETWORK and PROJECT-NAME-1.
  const hosts = String.raw`(?:${names.join('|')})(?:\.[\w-]+_[\w-]+)?|[\w-]+[-_]${names[0]}[-_]1`;
  return new RegExp(String.raw`(?<=(${HOST_PREFIX})|^|[,\s"])(${hosts})(?::(${PORT}))?(?=$|[/,;)?\s"'])`, 'gi');
}

/** Finds the variables that hold the address of `service`, such as `REDIS_URL=redis://cache:6379` for `cache`. */
export function mentionsOf(
  service: ComposeService,
  environment: ComposeService['environment'],
): readonly HostMention[] {
  const pattern = hostPattern(service);
  return [...environment].flatMap(([variable, value]) => {
    if (NON_CONNECTION_VARIABLE.test(variable)) return [];
    const text = comparable(value);
    // A bare name counts as a host only if the variable is named like an address: `DB_TYPE=postgres` is not.
    const match = [...text.matchAll(pattern)].find(
      ([, prefix, , port]) => prefix !== undefined || port !== undefined || ADDRESS_VARIABLE.test(variable),
    );
    if (match === undefined) return [];
    const [whole, , host = '', port] = match;
    const [before, after] = [text.slice(0, match.index), text.slice(match.index + whole.length)];
    return { variable, host, port: Number(port) || (before === 'http://' ? 80 : undefined), before, after };
  });
}

/** The TCP ports that the file names for its container, the likeliest first. */
export function portsOf(service: ComposeService, callers: readonly ComposeService[]): readonly number[] {
  const called = callers.flatMap(({ environment }) => mentionsOf(service, environment)).map(({ port }) => port);
  const declared = service.ports.flatMap(({ target, protocol }) => (protocol === 'tcp' ? target : []));
  const usual = declared.find((port) => port === usualPortOf(service));
  const candidates = [...called, proxiedPort(service), usual, ...declared.filter(speaksHttp), ...declared];
  return [...new Set(candidates)].filter((port) => port !== undefined);
}

export const usualPortOf = (service: ComposeService): number | undefined => USUAL_PORTS[readyImageName(service)];
