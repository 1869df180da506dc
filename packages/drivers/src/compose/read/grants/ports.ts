// The ports that a model publishes, and the grants that open them.
import type { ComposeModel, ModelService } from '../../model.ts';
import type { GrantNeed } from './findings.ts';

export const EVERY_ADDRESS = '0.0.0.0';
const LOOPBACK = '127.0.0.1';

export type ModelPort = NonNullable<ModelService['ports']>[number];

export interface Publication {
  readonly service: string;
  /** The port in the container. */
  readonly port: number;
  readonly protocol: string;
  readonly host: string;
  /** The port on the machine, or the first of a range. `null` if Docker would choose one. */
  readonly published: number | null;
}

export function publicationOf(
  service: string,
  { target, protocol = 'tcp', host_ip, published }: ModelPort,
): Publication {
  const host = host_ip === undefined || ['', '::'].includes(host_ip) ? EVERY_ADDRESS : host_ip;
  return {
    service,
    port: target,
    protocol: protocol.toLowerCase(),
    host,
    published: Number.parseInt(published ?? '', 10) || null,
  };
}

/** Docker publishes no port of such a container, whatever its `ports` say (D5). */
export function isOnlyInternal({ services, networks = {} }: ComposeModel, service: string): boolean {
  const names = Object.keys(services[service]?.networks ?? {});
  return names.length > 0 && names.every((name) => networks[name]?.['internal'] === true);
}

/** Lists the published ports. Docker also ignores those of a container that is in the machine's network. */
export const publicationsOf = (model: ComposeModel): readonly Publication[] =>
  Object.entries(model.services).flatMap(([name, { ports = [], network_mode: mode }]) =>
    mode === 'host' || isOnlyInternal(model, name) ? [] : ports.map((port) => publicationOf(name, port)),
  );

function formatGrant(host: string, from: number, to: number, protocol: string): string {
  const address = host.includes(':') ? `[${host}]` : host;
  return `port:${address}:${from === to ? from : `${from}-${to}`}${protocol === 'tcp' ? '' : `/${protocol}`}`;
}

const GRANT = /^port:\[?(.+?)\]?:(\d+)(?:-(\d+))?(?:\/(\w+))?$/;

/** The grant that opens a port, and the address on which it then listens. */
export function openedBy(
  { host, published, protocol }: Publication,
  grants: readonly string[],
): { readonly grant: string; readonly host: string } | null {
  const grantAt = (address: string): string | undefined =>
    grants.find((grant) => {
      const [, grantedHost, from, to = from, kind = 'tcp'] = GRANT.exec(grant) ?? [];
      return (
        grantedHost === address &&
        kind === protocol &&
        Number(from) <= Number(published) &&
        Number(published) <= Number(to)
      );
    });
  const asWritten = grantAt(host) ?? grantAt(EVERY_ADDRESS);
  if (asWritten !== undefined) return { grant: asWritten, host };
  // If a port asks for every address and only loopback is granted, the port listens on loopback.
  const narrowed = host === EVERY_ADDRESS ? grantAt(LOOPBACK) : undefined;
  return narrowed === undefined ? null : { grant: narrowed, host: LOOPBACK };
}

/** Returns one needed grant for each run of consecutive ports, because Compose splits a range into single ports. */
export function portNeeds(
  publications: readonly Publication[],
): readonly (GrantNeed & { readonly narrower?: string })[] {
  const groups = Map.groupBy(publications, ({ service, host, protocol }) => `${service} ${host} ${protocol}`);
  return [...groups.values()].flatMap((group) => {
    const numbers = new Set(group.map(({ published }) => published ?? 0));
    const starts = group.filter(({ published }) => !numbers.has(Number(published) - 1));
    return starts.map(({ service, host, protocol, published }) => {
      const from = Number(published);
      let to = from;
      while (numbers.has(to + 1)) to += 1;
      const range = from === to ? `port ${from}` : `ports ${from} to ${to}`;
      const what = protocol === 'tcp' ? range : `${protocol.toUpperCase()} ${range}`;
      return {
        grant: formatGrant(host, from, to, protocol),
        ...(host === EVERY_ADDRESS && { narrower: formatGrant(LOOPBACK, from, to, protocol) }),
        because: `${service} publishes ${what} ${host === EVERY_ADDRESS ? 'to every address' : `on ${host}`}`,
      };
    });
  });
}
