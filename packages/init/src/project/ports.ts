// Classifies a project's ports, and finds its website. This reads only the compose file, never the app's code.
import type { ProjectGrant, ProjectSurvey } from '@idunn/schemas';
import type { DeepReadonly } from '@idunn/schemas/answer';
import { DATABASE_IMAGE, HELPER_IMAGE, speaksHttp, WEB_PORTS } from '../compose/roles.ts';
import { nameOfImage } from '../names.ts';

type Service = DeepReadonly<ProjectSurvey>['services'][number];

export interface WebsiteChoice {
  readonly service: string;
  /** The port inside the container. */
  readonly port: number;
  /** The address at which the compose file publishes the port; `null` if the port is only exposed. */
  readonly published: { readonly host: string; readonly port: number } | null;
  /** Its service publishes both 80 and 443, as a proxy with its own certificates does. */
  readonly isProxy: boolean;
}

const DATABASE_PORTS: ReadonlySet<number> = new Set([
  1433, 1521, 2379, 3306, 4222, 5432, 5672, 5984, 6333, 6379, 6432, 7687, 8529, 9042, 9092, 9200, 9300, 11_211, 26_257,
  27_017, 28_015,
]);

const isDatabase = (service: Service): boolean => DATABASE_IMAGE.test(nameOfImage(service.image ?? ''));
const isHelper = (service: Service): boolean => HELPER_IMAGE.test(nameOfImage(service.image ?? ''));
const isDatabasePort = (service: Service, port: number): boolean => isDatabase(service) || DATABASE_PORTS.has(port);

/** Whether to ask a port for HTTP. A database's port is never a website, even if it speaks HTTP. */
export const mayAnswerHttp = (image: string | null, port: number): boolean =>
  speaksHttp(port) && !DATABASE_PORTS.has(port) && !DATABASE_IMAGE.test(nameOfImage(image ?? ''));

/** Whether all services are databases or helpers, as in a development file whose app runs outside Compose. */
export const hasOnlyHelpers = (services: readonly Service[]): boolean =>
  services.length > 0 && services.every((one) => isDatabase(one) || isHelper(one));

/** The databases whose data lies only in a volume that their image declares. */
export const databasesWithoutVolume = (services: readonly Service[]): readonly string[] =>
  services.filter((one) => isDatabase(one) && !one.isOneOff && one.hasVolume === false).map(({ name }) => name);

/** The containers that could be the app, for a website on a port that the file does not name. */
export const appServices = (services: readonly Service[]): readonly string[] =>
  services.filter((one) => !one.isOneOff && !isDatabase(one) && !isHelper(one)).map(({ name }) => name);

/** Lists each TCP port of each long-running container, without duplicates. */
export function portsOf(services: readonly Service[]): readonly WebsiteChoice[] {
  return services.flatMap(({ name, ports, isOneOff }) => {
    const tcp = isOneOff ? [] : ports.filter(({ protocol }) => protocol === 'tcp');
    const ownsBoth = [80, 443].every((port) => tcp.some(({ published }) => published === port));
    return [...Map.groupBy(tcp, ({ port }) => port)].map(([port, mappings]) => {
      const mapping = mappings.find(({ published }) => published !== null);
      const published = mapping?.published ? { host: mapping.host || '0.0.0.0', port: mapping.published } : null;
      return { service: name, port, published, isProxy: ownsBoth && published?.port === 80 };
    });
  });
}

/** The ports that could be the website, the likeliest first. A database's port is never among them. */
export function websiteChoices(services: readonly Service[], isTcp: boolean): readonly WebsiteChoice[] {
  const all = portsOf(services).flatMap((choice) => {
    const service = services.find(({ name }) => name === choice.service);
    if (service === undefined || isDatabasePort(service, choice.port)) return [];
    return isTcp || (speaksHttp(choice.port) && choice.published?.port !== 443) ? [{ choice, service }] : [];
  });
  const proxy = all.find(({ choice }) => choice.isProxy);
  if (proxy !== undefined) return [proxy.choice];

  const apps = all.filter(({ service }) => !isHelper(service));
  const likely = apps.length > 0 ? apps : all;
  const published = likely.filter(({ choice }) => choice.published !== null);
  const rank = ({ choice, service }: (typeof all)[number]): number =>
    // A service that another candidate depends on is a backend, and ranks last.
    4 * Number(likely.some((other) => other.service.dependsOn.includes(service.name))) +
    2 * Number(choice.published?.port !== 80) +
    Number(!WEB_PORTS.includes(choice.port));
  return (published.length > 0 ? published : likely).toSorted((a, b) => rank(a) - rank(b)).map(({ choice }) => choice);
}

const PORT_GRANT = /^port:(.+):(\d+)(?:-\d+)?(\/udp)?$/;

export const isPortGrant = (grant: string): boolean => PORT_GRANT.test(grant);

/** The loopback-only form of a port grant; `undefined` if the grant has none. */
export const onLoopback = ({ grant, narrower }: ProjectGrant): string | undefined =>
  [grant, narrower].find((one) => /^port:(?:127\.[\d.]+|\[?::1\]?):/.test(one ?? ''));

/** The service whose database the grant would open to other machines. */
export function openedDatabase({ grant, narrower }: ProjectGrant, services: readonly Service[]): string | undefined {
  const port = Number(PORT_GRANT.exec(grant)?.[2]);
  const opens = (service: Service): boolean =>
    service.ports.some((one) => one.published === port && isDatabasePort(service, one.port));
  return narrower === undefined ? undefined : services.find(opens)?.name;
}

/** Whether the grant is for TCP port 80 or 443. With a domain, the router takes those, and no container gets them. */
export function isRoutersPort({ grant }: ProjectGrant): boolean {
  const [, , port, udp] = PORT_GRANT.exec(grant) ?? [];
  return udp === undefined && (port === '80' || port === '443');
}
