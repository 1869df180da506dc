import { longestHoldMs, type RouteContract } from '@idunn/config';
import { OBSERVE_HEADER } from '@idunn/router';
import type { NginxPlaces } from './places.ts';
import { block, pattern, quoted, shortDigest, word } from './syntax.ts';

/** The response header of an observation: the address that nginx used, or `-` if nothing answered there. */
export const MEMBER_HEADER = 'idunn-member';
/** The status with which the daemon rejects a held request. */
export const TURNED_AWAY = 202;
/** How long nginx waits for a hung daemon after the hold's deadline. */
const HOLD_SLACK_MS = 1_000;
const LOOPBACK = ['127.0.0.0/8', '::1'];
const FORWARDED = { proto: '$scheme', host: '$http_host', port: '$server_port' } as const;

const trustOf = ({ trustedProxies = LOOPBACK }: RouteContract): string => `$idunn_${shortDigest(trustedProxies)}`;
const ofTrusted = (name: string, header: string, own: string, theirs = '$idunn_said'): string =>
  `map "$idunn_trusted$http_${header}" $idunn_${name} { default "${own}"; "~^1(?<idunn_said>.+)" "${theirs}"; }`;

/** nginx resolves `$realpath_root` again for each request, so renaming a link switches without a reload. */
export const variablesOf = (contracts: readonly RouteContract[]): string[] => [
  'map $realpath_root $idunn_member { default ""; "~/(?<idunn_at>[0-9.]+:[0-9]+)$" $idunn_at; }',
  'map $http_upgrade $idunn_upgrade { default ""; ~*^websocket$ websocket; }',
  'map $idunn_upgrade $idunn_connection { default close; websocket upgrade; }',
  'geo $idunn_trusted { default 0; }',
  ofTrusted('for', 'x_forwarded_for', '$remote_addr', '$idunn_said, $remote_addr'),
  ofTrusted('forwarded', 'forwarded', ''),
  ...Object.entries(FORWARDED).map(([name, own]) => ofTrusted(name, `x_forwarded_${name}`, own)),
  ...new Set(
    contracts.map((contract) => {
      const ranges = (contract.trustedProxies ?? LOOPBACK).map((range) => ` ${word(range)} 1;`);
      return `geo ${trustOf(contract)} { default 0;${ranges.join('')} }`;
    }),
  ),
];

/** A request first asks whether the route is held, and only then looks up the member. */
export function locationsOf(places: NginxPlaces, contract: RouteContract, token: string): string[] {
  const name = word(contract.name);
  const body = `client_max_body_size ${contract.limits?.bodyBytes ?? 0};`;
  const entry = (match: string, lines: readonly string[]): string[] =>
    block(`location ${match}`, [
      ...lines,
      `${body} satisfy all; auth_request /.idunn/hold/${name}; auth_request_set $idunn_held $upstream_status;`,
      `root ${quoted(places.links)}; try_files /.none @${name};`,
    ]);
  const observing = `$http_${OBSERVE_HEADER.toLowerCase().replaceAll('-', '_')}`;
  return [
    `if (${observing} = "${word(token)} ${name}") { rewrite ^ /.idunn/observe/${name} last; }`,
    ...(contract.prefixes === undefined ? entry('/', ['set $idunn_uri $request_uri; set $idunn_prefix "";']) : []),
    ...(contract.prefixes ?? []).flatMap((prefix) =>
      [`= ${word(prefix)}`, `${prefix}/`].flatMap((match) => entry(match, under(prefix, contract))),
    ),
    ...block(`location = /.idunn/hold/${name}`, [
      'internal; open_file_cache off;',
      `if (!-f ${quoted(places.holdMark(name))}) { return 204; }`,
      `proxy_pass "http://unix:${quoted(places.holdSocket).slice(1, -1)}:/${name}";`,
      'proxy_pass_request_headers off; proxy_pass_request_body off; proxy_set_header Content-Length "";',
      `proxy_cache off; proxy_read_timeout ${longestHoldMs(contract) + HOLD_SLACK_MS}ms;`,
      // If the daemon is dead or hung, let the request through.
      'error_page 500 502 504 = @.idunn-go;',
    ]),
    ...block(`location @${name}`, [body, ...passOn(places, contract)]),
    ...block(`location = /.idunn/observe/${name}`, [
      'internal; proxy_cache off; set $idunn_held ""; set $idunn_uri $request_uri; set $idunn_prefix "";',
      `add_header ${MEMBER_HEADER} "$upstream_addr $upstream_header_time" always;`,
      ...passOn(places, contract),
    ]),
  ];
}

/** nginx chooses a location by the decoded path, but the service gets the raw path. Both must match the prefix. */
function under(prefix: string, { stripPrefix }: RouteContract): string[] {
  const rest = stripPrefix === true ? String.raw`(?:/(?![/\x5c])|(?=\?)|$)(?<idunn_rest>.*)` : '(?:[/?]|$)';
  const [uri, said] = stripPrefix === true ? ['/$idunn_rest', prefix] : ['$request_uri', '""'];
  return [
    `if ($request_uri !~ "^${pattern(prefix)}${rest}") { return 400; }`,
    `set $idunn_uri ${uri}; set $idunn_prefix ${said};`,
  ];
}

function passOn(places: NginxPlaces, contract: RouteContract): string[] {
  const nobody = '{ add_header Retry-After 1 always; return 503; }';
  const headers = {
    Host: '$http_host',
    Upgrade: '$idunn_upgrade',
    Connection: '$idunn_connection',
    Forwarded: '$idunn_forwarded',
    ...Object.fromEntries(
      ['For', 'Proto', 'Host', 'Port', 'Prefix'].map((one) => [`X-Forwarded-${one}`, `$idunn_${one.toLowerCase()}`]),
    ),
    [OBSERVE_HEADER]: '""',
  };
  return [
    `root ${quoted(places.memberLink(contract.name))}; set $idunn_trusted ${trustOf(contract)};`,
    `if ($idunn_held = ${TURNED_AWAY}) ${nobody}`,
    `if ($idunn_member = "") ${nobody}`,
    'proxy_pass http://$idunn_member$idunn_uri; proxy_http_version 1.1;',
    // Buffering is off, because a buffered request would have its member chosen without being counted as open.
    'proxy_request_buffering off; proxy_buffering off;',
    `proxy_read_timeout ${contract.idleMs}ms; proxy_send_timeout ${contract.idleMs}ms;`,
    ...Object.entries(headers).map(([header, value]) => `proxy_set_header ${header} ${value};`),
  ];
}
