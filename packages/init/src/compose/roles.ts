// What each service of a compose file is: a server, a proxy, a worker, or a program with a port.
import { type NamedServer, SERVER_KINDS } from '@idunn/kernel';
import { migrates } from '../declared/files.ts';
import type { ComposeValue } from './interpolate.ts';
import type { ComposeService } from './service.ts';

/** Other publishers add extensions or modules, which a plain server would lack. */
const SERVER_IMAGE = new RegExp(
  '^(?:[\\w-]+[.:][\\w.:-]+/)?(?:(?:docker/)?library/|(?:bitnami(?:legacy)?|pgvector|ankane|postgis|mysql|valkey|' +
    'linuxserver)/)?(postgres|pgvector|postgis|mysql|mariadb|redis|valkey)(?:ql|-server)?(?::([^@]*))?(?:@.*)?$',
);
/** The oldest major version that Idunn installs. MariaDB comes from the machine's package. */
const OLDEST = { postgres: 14, mysql: 8, mariadb: Infinity, redis: 7, valkey: 8 };
const PROXY = /(?:^|\/)(?:traefik|caddy|caddy-docker-proxy|nginx-proxy|[\w-]*(?:acme|proxy)-companion)(?:[:@]|$)/;
/** These are run beside an app, and are not what its visitors come for. */
const HELPER = /adminer|p(?:g|hpmy)admin|mail(?:hog|pit|catcher|dev)|mongo|rabbit|elastic|minio|watchtower|\bdb\b/;
/** By its name, nobody calls it. */
export const WORKER = /work|beat|queue|sched|cron|job|sidekiq|celery|consumer|housekeep/;
/** By its name, or the last word of its command, it ends. */
const CHORE = /(?:^|[/:_-])(?:init|seed(?:er|s)?|setup|migrat[a-z]+|prestart|release)(?:$|[._-])/;
/** The ports of images that files seldom name, since only other services call them. */
const USUAL_PORTS: Readonly<Record<string, number>> = {
  mongo: 27_017,
  rabbitmq: 5_672,
  memcached: 11_211,
  elasticsearch: 9_200,
  meilisearch: 7_700,
  clickhouse: 8_123,
  'redis|valkey': 6_379,
  'postg|pgvect|timescale': 5_432,
  'mysql|mariadb': 3_306,
  'mssql|sql-edge': 1_433,
  '[-:]fpm': 9_000,
  '^(?:nginx|httpd|wordpress)(?::|$)': 80,
};
/** Well-known ports that carry no HTTP. */
const STREAMS = [
  21, 22, 25, 53, 389, 443, 587, 993, 1433, 1883, 3306, 4222, 4317, 5432, 5672, 6379, 9092, 11211, 25565, 27017, 50051,
];
const WEB_PORTS = [80, 3000, 5000, 8000, 8080];

export const imageOf = ({ image }: ComposeService): string => image?.text ?? '';
export const speaksHttp = (port: number | undefined): boolean => !STREAMS.includes(port ?? 80);
const isHelper = (one: ComposeService): boolean => HELPER.test(`${one.name} ${imageOf(one)}`);
export const isProxy = (one: ComposeService): boolean => one.build === undefined && PROXY.test(imageOf(one));

/** `version` is the major version of the tag, if Idunn has that. */
export function serverIn(service: ComposeService): NamedServer | null {
  const [, name, tag = ''] = (service.build === undefined && SERVER_IMAGE.exec(imageOf(service))) || [];
  if (name === undefined) return null;
  const kind = SERVER_KINDS.find((one) => one === name) ?? 'postgres';
  const wanted = Number((name === 'pgvector' ? /pg(\d+)/ : /^(\d+)/).exec(tag)?.[1]);
  return { kind, version: wanted >= OLDEST[kind] ? String(wanted) : undefined };
}

export const isReadyApp = (one: ComposeService): boolean =>
  one.build === undefined && !isProxy(one) && serverIn(one) === null && !isHelper(one);

const sourceOf = ({ build, image }: ComposeService): string =>
  build === undefined ? (image?.text ?? '') : JSON.stringify({ ...build, args: [...build.args] });

/** The services that run the build or image of `leader` with a command of their own. */
export const tasksBeside = (leader: ComposeService, services: readonly ComposeService[]): readonly ComposeService[] =>
  services.filter(
    (one) =>
      one !== leader &&
      (one.command ?? one.entrypoint)?.[0] !== undefined &&
      lineOf(one) !== lineOf(leader) &&
      (sourceOf(one) === sourceOf(leader) || (!one.build && imageOf(one) === imageOf(leader))),
  );

export const lineOf = ({ entrypoint = [], command = [] }: ComposeService): string =>
  [...entrypoint, ...command].map(({ text }) => text).join(' ');

export const isPermanent = ({ restart, written }: ComposeService): boolean =>
  /^(?:always|unless-stopped|any)$/.test(restart) || (restart === '' && 'deploy' in written);

/** A worker that migrates before it starts is still a worker. */
const lastCommand = (one: ComposeService): string =>
  lineOf(one)
    .trim()
    .split(/&&|[;\n](?!$)/)
    .at(-1) ?? '';

export function runsOnce(one: ComposeService, services: readonly ComposeService[]): boolean {
  if (services.some(({ dependsOn }) => dependsOn.get(one.name) === 'service_completed_successfully')) return true;
  if (isPermanent(one) || one.ports.length > 0) return false;
  if (services.some((other) => other !== one && mentionsOf(one, other.environment).length > 0)) return false;
  const isOff = /^(?:no|none|false)$/.test(one.restart) && !/work|beat|queue|sched|cron/.test(one.name);
  return (
    isOff || CHORE.test(one.name) || migrates(lastCommand(one)) || CHORE.test(lastCommand(one).replace(/.*\s/, ''))
  );
}

export function releaseAmong(tasks: readonly ComposeService[], services: readonly ComposeService[]) {
  const once = tasks.filter((one) => runsOnce(one, services));
  return once.find((one) => /migrat|prestart|release/.test(one.name) || migrates(lineOf(one))) ?? once[0];
}

/** The port that a proxy was told, by a label or a variable. */
function proxiedPort({ labels, environment }: ComposeService): number | undefined {
  const told = [...labels, ...environment].find(([name]) => /server\.port$|reverse_proxy$|^VIRTUAL_PORT$/.test(name));
  return Number(/\d+(?=\W*$)/.exec(told?.[1].text ?? '')?.[0]) || undefined;
}

/** Visitors could reach it, by a port of the machine or through a proxy. */
export const isPublic = ({ ports, labels, environment }: ComposeService): boolean =>
  ports.some(({ isPublished }) => isPublished) ||
  [...labels.keys(), ...environment.keys()].some((name) => /^traefik\..*\.rule$|^caddy|^VIRTUAL_HOST$/.test(name));

/** A web server that visitors reach. Where it leads is in settings of its own. */
export const isFront = (one: ComposeService): boolean =>
  /nginx|caddy|httpd|proxy|traefik|envoy/.test(`${one.name} ${imageOf(one)}`) &&
  isPublic(one) &&
  (one.build !== undefined || one.mounts.some(({ target }) => /^\/(?:etc|usr\/local)\/(?!localtime)/.test(target)));

export const isUsed = (one: ComposeService, services: readonly ComposeService[]): boolean =>
  isPublic(one) ||
  isPermanent(one) ||
  services.some((by) => by !== one && (by.dependsOn.has(one.name) || mentionsOf(one, by.environment).length > 0));

/** A compose file declares a port, and seldom its protocol. */
export function showsHttp(one: ComposeService, port: number | undefined, services: readonly ComposeService[]): boolean {
  const check = one.healthcheck?.map(({ text }) => text).join(' ') ?? '';
  const calls = services.flatMap(({ environment }) => mentionsOf(one, environment));
  return (
    (port !== undefined && [...WEB_PORTS, proxiedPort(one)].includes(port)) ||
    new RegExp(`(?:http://|curl |wget )[^;|&]*:${port}\\b`).test(check) ||
    calls.some((call) => call.port === port && call.before.endsWith('http://'))
  );
}

/** It could be the app too. If the repository builds that, only another build could. */
export const isRival = (one: ComposeService, app: ComposeService, isOwn: boolean): boolean =>
  !isHelper(one) && !isFront(one) && (isOwn ? !!one.build && isPublic(one) : isPublic(one) || !isPublic(app));

/** The higher, the more likely it is what the file of the project `app` is about. */
export const rankOf = (one: ComposeService, services: readonly ComposeService[], app: string): number =>
  [
    !isHelper(one) && !runsOnce(one, services),
    isPublic(one),
    one.ports.some(({ target, protocol }) => protocol === 'tcp' && speaksHttp(target)),
    one.command === undefined,
    `${one.name} ${imageOf(one)}`.includes(app),
    portsOf(one, []).some((port) => showsHttp(one, port, services)),
    services.some((other) => imageOf(other) === imageOf(one) && other.dependsOn.has(one.name)),
    services.every((other) => isProxy(other) || !other.dependsOn.has(one.name)),
  ].reduce((sum, holds) => sum * 2 + Number(holds), 0);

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

export function mentionsOf(to: ComposeService, environment: ComposeService['environment']): readonly HostMention[] {
  const names = to.hosts.map((host) => host.replaceAll(/\W/g, '\\$&'));
  // Compose also knows it as NAME.PROJECT_NETWORK and PROJECT-NAME-1.
  const hosts = `(?:${names.join('|')})(?:\\.[\\w-]+_[\\w-]+)?|[\\w-]+[-_]${names[0]}[-_]1`;
  const pattern = new RegExp(
    `(?<=(://|@|tcp\\(|(?:host|server|source)=)|^|[,\\s"])(${hosts})(?::(\\d+|\\$\\{\\w+\\}))?(?=$|[/,;)?\\s"'])`,
    'gi',
  );
  return [...environment].flatMap(([variable, value]) => {
    const text = comparable(value);
    // `DB_TYPE=postgres` names no host.
    const isAddress = /HOST|SERVER|ADDR|ENDPOINT|UR[LI]$|NODES?$|SEEDS|UPSTREAM/i.test(variable);
    const found = [...text.matchAll(pattern)].find(([, lead, , port]) => lead ?? port ?? isAddress);
    if (found === undefined || /ALLOWED|TRUSTED|ORIGINS|NO_PROXY|EMAIL$/i.test(variable)) return [];
    const [whole, , host = '', port] = found;
    const [before, after] = [text.slice(0, found.index), text.slice(found.index + whole.length)];
    return { variable, host, port: Number(port) || (/^http:\/\/$/.test(before) ? 80 : undefined), before, after };
  });
}

/** Its TCP ports in its container, the likeliest first. Where other services call it, theirs come before its own. */
export function portsOf(service: ComposeService, callers: readonly ComposeService[], mayGuess = false) {
  const called = callers.flatMap(({ environment }) => mentionsOf(service, environment)).map(({ port }) => port);
  const own = service.ports.flatMap(({ target, protocol }) => (protocol === 'tcp' ? target : []));
  const usual = Object.entries(USUAL_PORTS).find(([name]) => new RegExp(name).test(imageOf(service)))?.[1];
  const isUsual = usual !== undefined && (own.length === 0 ? mayGuess : callers.length > 0 && own.includes(usual));
  const all = [...called, proxiedPort(service), isUsual ? usual : undefined, ...own.filter(speaksHttp), ...own];
  return [...new Set(all)].filter((port) => port !== undefined);
}
