import type { RouteContract } from '@idunn/config';
import { placesOf, type RouteAddress, type Snapshot } from '@idunn/router';
import { withHeading } from '../proxies/heading.ts';
import { locationsOf, variablesOf } from './locations.ts';
import type { NginxContext, NginxPlaces } from './places.ts';
import { address, backendOf, block, pattern, quoted, shortDigest, word } from './syntax.ts';

export interface Rendered extends Readonly<Record<NginxContext, string | null>> {
  /** The digest that nginx reports once it has loaded both fragments. */
  readonly digest: string;
}

/** The routes served for one host name on one address. */
interface Site {
  readonly place: RouteAddress;
  /** The host name, or `null` for the default server, which takes every other name. */
  readonly name: string | null;
  readonly contracts: readonly [RouteContract, ...RouteContract[]];
}

/** Matches a URI whose path has a `.` or `..` segment, also in encoded form. */
const DOT_SEGMENT = String.raw`^[^?]*(?:/|\x5c|%2f|%5c)(?:\.|%2e){1,2}(?:[/?;#\x5c]|%2f|%5c|%3b|$)`;

/** Renders a fleet's HTTP and stream fragments. An HTTP route's member is not written there: a symlink selects it. */
export function render(places: NginxPlaces, snapshots: readonly Snapshot[], token: string): Rendered {
  const contracts = snapshots.map(({ contract }) => contract).filter(({ protocol }) => protocol === 'http');
  const streams = snapshots.filter(({ contract }) => contract.protocol === 'tcp').flatMap(streamServer);
  const servers = [
    ...variablesOf(contracts),
    ...sitesOf(contracts).flatMap((site) => serverBlock(places, site, token)),
  ];

  const routes = snapshots.map((snapshot) => {
    const { name, protocol } = snapshot.contract;
    const member = protocol === 'tcp' ? backendOf(snapshot) : '$idunn_member';
    const answer = `return 200 "${shortDigest(snapshot.contract)} ${member}";`;
    return `location = /${word(name)} { root ${quoted(places.memberLink(name))}; ${answer} }`;
  });

  const digest = `${word(places.name)}:${shortDigest([servers, streams, routes])}`;
  const status = block('server', [
    `listen 127.0.0.1:${places.settings.status_port}; server_name ${statusName(places)};`,
    `access_log off; location = / { return 200 ${digest}; } location / { return 200 ""; }`,
    ...routes,
  ]);
  return {
    digest,
    http: fragmentText([...servers, ...status]),
    stream: streams.length === 0 ? null : fragmentText(streams),
  };
}

/** The status server's name. It is short enough for nginx's default `server_names_hash_bucket_size`. */
export const statusName = ({ name }: NginxPlaces): string => `idunn-${shortDigest(name).slice(0, 12)}`;

const fragmentText = (lines: readonly string[]): string => withHeading(`${lines.join('\n')}\n`);

function sitesOf(contracts: readonly RouteContract[]): Site[] {
  const sites = new Map<string, Site>();
  const shortestPrefix = ({ prefixes = [''] }: RouteContract): number =>
    Math.min(...prefixes.map(({ length }) => length));
  // The first route of a server block provides its certificate, and that is the route with the shortest prefix.
  for (const contract of contracts.toSorted((one, other) => shortestPrefix(one) - shortestPrefix(other))) {
    for (const place of placesOf(contract)) {
      for (const name of place.names.length === 0 ? [null] : place.names) {
        const key = `${place.text} ${name ?? ''}`;
        const earlier = sites.get(key)?.contracts;
        sites.set(key, { place, name, contracts: earlier === undefined ? [contract] : [...earlier, contract] });
      }
    }
  }
  return [...sites.values()];
}

function serverBlock(places: NginxPlaces, { place, name, contracts }: Site, token: string): string[] {
  const [{ tls, listen }] = contracts;
  const [pair] = place.kind === 'https' ? (tls?.certificates ?? []) : [];
  const tlsOptions = pair === undefined ? '' : tls?.http2 === false ? ' ssl' : ' ssl http2';
  const head =
    name === null
      ? [`listen ${address(place.address)}${tlsOptions} default_server; server_name ${statusName(places)};`]
      : [
          `listen ${address(place.address)}${tlsOptions};`,
          `server_name ${name.includes('*') ? `"~^${pattern(name)}$"` : word(name)};`,
          // nginx sends unmatched names to an address's first server, so reject them here.
          `if ($host !~ "^${pattern(name)}$") { return 421; }`,
        ];

  if (place.kind === 'redirect') {
    const port = listen.port === 443 ? '' : `:${listen.port}`;
    return block('server', [...head, `return 308 https://$host${port}$request_uri;`]);
  }
  const prefixed = contracts.filter(({ prefixes }) => prefixes !== undefined);
  return block('server', [
    ...head,
    ...(pair === undefined
      ? []
      : [`ssl_certificate ${quoted(pair.certificate)};`, `ssl_certificate_key ${quoted(pair.key)};`]),
    'client_max_body_size 0; location @.idunn-go { return 204; }',
    ...(prefixed.length === 0 ? [] : [`if ($request_uri ~* "${DOT_SEGMENT}") { return 400; }`]),
    ...(prefixed.length === contracts.length ? ['location / { return 404; }'] : []),
    ...contracts.flatMap((contract) => locationsOf(places, contract, token)),
  ]);
}

function streamServer(snapshot: Snapshot): string[] {
  const { listen, idleMs } = snapshot.contract;
  const backend = backendOf(snapshot);
  const pass = `proxy_pass ${backend}; proxy_timeout ${idleMs}ms; proxy_half_close on;`;
  return block('server', [`listen ${address(listen)};`, backend === '' ? 'return "";' : pass]);
}
