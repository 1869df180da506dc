// Finds the reasons why the old website cannot keep serving while the new version starts. Pure.
import type { DatabaseFindings } from '@idunn/authority';
import type { ComposeModel, ModelService } from '../model.ts';
import { digestOf } from '../run/digests.ts';
import { conditionsOf, countOf, deployOf, joinedBy, lendersOf, volumesFrom } from '../run/services.ts';

export interface PauseCause {
  /** The cause, as a clause that follows the word "because". */
  readonly because: string;
  /**
   * The advice, as a clause that follows "To avoid it,". It is absent if no edit would help, or the cause is temporary.
   */
  readonly remedy?: string;
}

/** A record holds no longer text. */
const TEXT_LIMIT = 1_000;

const numbered = (clauses: readonly string[]): string =>
  clauses.length === 1 ? clauses.join() : clauses.map((clause, index) => `(${index + 1}) ${clause}`).join('; ');

/** Gives advice only if it removes every cause. Otherwise somebody would follow it, and still have the pause. */
export function describeCauses(causes: readonly PauseCause[]): string {
  const because = `${numbered(causes.map((cause) => cause.because))}.`;
  const remedies = causes.flatMap(({ remedy }) => remedy ?? []);
  const advised = `${because} To avoid it, ${causes.length === 1 ? '' : 'do all of this: '}${numbered(remedies)}.`;
  return remedies.length === causes.length && advised.length <= TEXT_LIMIT ? advised : because;
}

export const lateObstacle = ({ because }: PauseCause): string =>
  `The new container can no longer start beside the old one, because ${because}. Deploy again.`;

/** Returns a cause to pause, unless the rehearsal shows that the old version can work on the new version's data. */
export function whyUnproven({ untried, breaksOld, changesState, containers }: DatabaseFindings): PauseCause | null {
  if (containers?.upgrades !== undefined) return { because: 'the database is upgraded' };
  if (breaksOld.length > 0) {
    const remedy = 'migrate in two deployments: first add what is new, and then drop what the old version needs';
    return { because: 'the old version fails on the data that the new one leaves', remedy };
  }
  if (containers?.hasOldSurvived === true || !changesState) return null;
  const because = 'no rehearsal has shown that the old version works on the data that the new one leaves';
  return untried === undefined
    ? { because }
    : { because, remedy: 'remove what keeps the project from running on a copy' };
}

/** A running container of another service than the website. */
export interface Neighbour {
  readonly service: string;
  /** It keeps running until the route has moved, because it is unchanged or a website too. */
  readonly isKept: boolean;
  /** Whether other containers can connect to this one. */
  readonly listens: boolean;
  /** The names of its processes, without an nginx that stays and only serves files. */
  readonly programs: readonly string[];
}

export interface WebsiteChange {
  readonly website: string;
  /** The live model and the next, at the live placement. */
  readonly before: ComposeModel;
  readonly after: ComposeModel;
  readonly isReplaced: boolean;
  /** The router publishes a second port of the website. */
  readonly hasOtherPort: boolean;
  /** The names of the website's processes. */
  readonly programs: readonly string[];
  readonly neighbours: readonly Neighbour[];
}

const PROXY = /^(?:nginx|openresty|haproxy|varnishd|caddy|traefik)$/;
/** These proxies look a name up once, at their start. */
export const REMEMBERS_ADDRESSES = /^(?:nginx|openresty|haproxy|varnishd)$/;
/** Apache also looks names up only once, but it mostly runs PHP, as in phpMyAdmin, and is then not a proxy. */
const APACHE = /^(?:httpd|apache2)$/;

export function whyNotSideBySide(change: WebsiteChange): readonly PauseCause[] {
  const { website, before, after, isReplaced, hasOtherPort, neighbours } = change;
  const causes: PauseCause[] = [];
  const servers = neighbours.filter(({ isKept, listens }) => listens && !isKept).map(({ service }) => service);
  for (const [index, server] of [...new Set(servers)].entries()) {
    const because = `${server} is replaced, and it is a server that ${website} may need`;
    const remedy = `remove ${website} if it is only a proxy, and name your app with idunn up --website CONTAINER:PORT`;
    // Only one of the servers can become the website.
    causes.push(index === 0 && change.programs.some((name) => PROXY.test(name)) ? { because, remedy } : { because });
  }
  if (!isReplaced) return causes;

  const features = new Set([
    ...(hasOtherPort ? ['a second published port'] : []),
    ...(countOf(after.services[website] ?? {}) > 1 ? ['replicas that Idunn cannot balance'] : []),
    ...[after, before].flatMap((model) => exclusiveFeaturesIn(model, website)),
  ]);
  if (features.size > 0) {
    const because = `${website} has ${[...features].join(' and ')}, which rules out a second container`;
    causes.push({ because, remedy: 'take that out of the compose file' });
  }
  if (attachmentsDigest(before, website) !== attachmentsDigest(after, website)) {
    causes.push({ because: `this deployment changes the volumes or networks of ${website}` });
  }

  const proxies = neighbours.filter((neighbour) => mayRememberAddress(change, neighbour)).map(({ service }) => service);
  for (const proxy of new Set(proxies)) {
    const because = `${proxy} may remember the address of ${website}, and a second container has another`;
    causes.push({ because, remedy: `remove ${proxy} if it is only a proxy, or give it a network without ${website}` });
  }
  return causes;
}

/**
 * Whether a proxy may have cached the website's address. Idunn does not work out which names a proxy passes requests
 * to, so any that could have looked the website up counts.
 */
function mayRememberAddress({ website, after }: WebsiteChange, { service, listens, programs }: Neighbour): boolean {
  const networksOf = (name: string) => Object.keys(after.services[name]?.networks ?? { default: null });
  const sharesNetwork = networksOf(service).some((network) => networksOf(website).includes(network));
  // A dependency of the website cannot have cached its address, because it started before the website had one.
  if (!listens || !sharesNetwork || conditionsOf(after, website).has(service)) return false;
  const isDependant = conditionsOf(after, service).has(website);
  return programs.some((name) => REMEMBERS_ADDRESSES.test(name) || (isDependant && APACHE.test(name)));
}

/** Names the features of the service that rule out a second container. */
export function exclusiveFeaturesIn(model: ComposeModel, name: string): readonly string[] {
  const service = model.services[name] ?? {};
  const isFixed = (options: Readonly<Record<string, unknown>> | null): boolean =>
    ['ipv4_address', 'ipv6_address', 'mac_address'].some((key) => options?.[key] !== undefined);
  const others = Object.values(model.services);
  const features: Readonly<Record<string, boolean>> = {
    // Compose skips these hooks while another container of the service runs.
    'a pre_start hook': service['pre_start'] !== undefined,
    'a UDP port': (service.ports ?? []).some(({ protocol = 'tcp' }) => protocol !== 'tcp'),
    'a network_mode': service.network_mode !== undefined,
    'a fixed address': [service, ...Object.values(service.networks ?? {})].some(isFixed),
    'access to devices': hasDevices(service),
    'a shared namespace': joinedBy(service).length > 0 || others.flatMap(joinedBy).includes(name),
    'mounts shared by volumes_from': volumesFrom(service).length > 0 || others.flatMap(lendersOf).includes(name),
  };
  return Object.keys(features).filter((feature) => features[feature]);
}

const hasDevices = (service: ModelService): boolean =>
  ['devices', 'gpus', 'privileged', 'device_cgroup_rules'].some((key) => Boolean(service[key])) ||
  deployOf(service).resources?.reservations?.devices !== undefined;

/**
 * A digest of a service's networks and volumes. A change forces a pause: Docker cannot change them while a container
 * uses them, and a new volume may need the old container's files.
 */
function attachmentsDigest(model: ComposeModel, name: string): string {
  const { networks = {}, volumes = [] } = model.services[name] ?? {};
  return digestOf([
    Object.keys(networks).map((key) => model.networks?.[key]),
    volumes.map(({ source = '', target, read_only: isReadOnly }) => [target, isReadOnly, model.volumes?.[source]]),
  ]);
}
