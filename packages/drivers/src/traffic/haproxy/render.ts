import type { RouteMember } from '@idunn/authority';
import { longestHoldMs, type RouteContract } from '@idunn/config';
import { addressText, OBSERVE_HEADER, type Snapshot } from '@idunn/router';
import { frontends, ownAnswers, under } from './frontends.ts';
import {
  backendOf,
  fileOf,
  type HaproxyContext,
  MEMBER_HEADER,
  serverOf,
  shortDigest,
  stemOf,
  variablesOf,
} from './names.ts';

export interface Configuration {
  readonly text: string;
  /**
   * A digest of everything except the servers. HAProxy keeps it in a variable. While it is unchanged, no reload is
   * needed.
   */
  readonly shape: string;
}

const FIRST_BYTE_MS = 300_000;
const STREAMING_TYPES = 'text/event-stream application/grpc';
const FORWARDED = ['forwarded', ...['for', 'proto', 'host', 'port'].map((name) => `x-forwarded-${name}`)];

export function render(context: HaproxyContext, served: readonly Snapshot[]): Configuration {
  const contracts = served.map(({ contract }) => contract);
  const sections = (servers: (snapshot: Snapshot) => readonly string[], shape: string) => [
    [
      'global',
      `lua-load '${fileOf(context, 'lua')}'`,
      `set-var proc.${stemOf(context)}_shape str(${shape})`,
      `set-var proc.${stemOf(context)}_closing int(0)`,
      ...contracts.flatMap((contract) => {
        const variables = variablesOf(context, contract.name);
        return [`set-var ${variables}_contract str(${shortDigest(contract)})`, `set-var ${variables}_until int(0)`];
      }),
    ],
    // Do not inherit the operator's defaults. A retry on 503, for example, would repeat a write.
    ['defaults', 'log global', 'option dontlognull', 'timeout connect 5s', 'timeout server 300s'],
    ...frontends(context, contracts),
    ...ownAnswers(context),
    ...served.map((snapshot) => [...backend(context, snapshot.contract), ...servers(snapshot)]),
  ];
  const shape = shortDigest([sections(() => [], ''), holdScript(context)]);
  const servers = ({ contract, members }: Snapshot): readonly string[] =>
    members.map((member) => `server ${serverLine(contract, member)}`);
  return {
    shape,
    text: sections(servers, shape)
      .map((lines) => `\n${lines.join('\n  ')}\n`)
      .join(''),
  };
}

/** The same arguments work in the configuration file and in `add server`. */
export const serverLine = ({ serviceProtocol, proxyProtocol, limits }: RouteContract, member: RouteMember): string =>
  [
    `${serverOf(member)} ${addressText(member.backend)}`,
    ...(serviceProtocol === 'h2c' ? ['proto h2'] : []),
    ...(proxyProtocol ? ['send-proxy-v2'] : []),
    ...(limits?.connections === undefined ? [] : [`maxconn ${limits.connections}`]),
  ].join(' ');

function backend(context: HaproxyContext, contract: RouteContract): readonly string[] {
  const { name, holdMs, idleMs } = contract;
  const variables = variablesOf(context, name);
  // In a TCP rule, HAProxy would wait for `date` to change. So that rule reads the time from a variable.
  const isHeld = `{ ${contract.protocol === 'tcp' ? 'var(txn.now)' : 'date(0,ms)'},sub(${variables}_until) lt 0 }`;
  const hold = `lua.${stemOf(context)}_hold ${variables} ${holdMs} ${contract.holdRequests} if ${isHeld}`;
  const head = [
    `backend ${backendOf(context, name)}`,
    `mode ${contract.protocol}`,
    'balance roundrobin',
    // A refused connection is retried every second, so a request survives the restart of a crashed member.
    `retries ${Math.ceil(holdMs / 1_000)}`,
    'option redispatch 1',
    `timeout queue ${holdMs}`,
    `timeout tunnel ${idleMs}`,
  ];
  if (contract.protocol === 'tcp') {
    return [
      ...head,
      `tcp-request inspect-delay ${longestHoldMs(contract) + 1_000}`,
      'tcp-request content set-var(txn.now) date(0,ms)',
      `tcp-request content ${hold}`,
      'tcp-request content reject if { var(txn.full) -m found }',
      `tcp-response content set-var(${variables}_reached) srv_name`,
    ];
  }
  const isObserved = `{ req.fhdr(${OBSERVE_HEADER}),bytes(0,16),strcmp(${variables}_nonce) eq 0 }`;
  return [
    ...head,
    `timeout server ${contract.limits?.firstByteMs ?? FIRST_BYTE_MS}`,
    'stick-table type string len 200 size 1k expire 1m store conn_cur',
    `http-request ${hold}`,
    'http-request return status 503 hdr retry-after 1 if { var(txn.full) -m found }',
    `http-request set-var(txn.observed) bool(1) if ${isObserved}`,
    ...forwarded(contract),
    ...stripping(contract),
    `http-request set-pathq %[req.fhdr(${OBSERVE_HEADER}),bytes(16)] if { var(txn.observed) -m found }`,
    `http-request del-header ${OBSERVE_HEADER}`,
    // Track upgraded and streaming responses, because a hold waits only for requests that have no response yet.
    `http-response track-sc2 srv_name if { status 101 } || { res.hdr(content-type) -m beg ${STREAMING_TYPES} }`,
    `http-response lua.${stemOf(context)}_failed ${variables} if { res.hdr(idunn-rejected) -m found }`,
    `http-response set-header ${MEMBER_HEADER} %[srv_name] if { var(txn.observed) -m found }`,
  ];
}

function forwarded({ trustedProxies = ['127.0.0.0/8', '::1'], tls }: RouteContract): readonly string[] {
  const values = { proto: tls === null ? 'http' : 'https', host: '%[req.hdr(host)]', port: '%[dst_port]' };
  return [
    ...trustedProxies.map((range) => `acl trusted src ${range}`),
    ...FORWARDED.map((name) => `http-request del-header ${name}${trustedProxies.length > 0 ? ' unless trusted' : ''}`),
    'option forwardfor',
    ...Object.entries(values).map(
      ([name, value]) =>
        `http-request set-header x-forwarded-${name} ${value} unless { req.hdr(x-forwarded-${name}) -m found }`,
    ),
  ];
}

function stripping({ stripPrefix, prefixes = [] }: RouteContract): readonly string[] {
  if (stripPrefix !== true) return [];
  const longestFirst = prefixes.toSorted((one, other) => other.length - one.length);
  return [
    ...longestFirst
      .toReversed()
      .map((prefix) => `http-request set-header x-forwarded-prefix ${prefix} if ${under(prefix)}`),
    `http-request replace-path '^(${longestFirst.join('|').replaceAll('.', '[.]')})(/|$)(.*)' '/\\3'`,
    "http-request return status 400 if { path -m reg '^/[/\\\\]' }",
  ];
}

/**
 * The Lua script that holds requests, since HAProxy has no rule that waits for a variable. A hold ends by HAProxy's own
 * clock.
 */
export const holdScript = (
  context: HaproxyContext,
): string => `-- Written by Idunn: holds requests while a route switches.
local function get(txn, name) return txn:get_var(name) or 0 end
local function add(txn, name, n) txn:set_var(name, get(txn, name) + n) end

core.register_action('${stemOf(context)}_failed', { 'http-res' }, function(txn, route)
  add(txn, route .. '_failed', 1)
end, 1)

core.register_action('${stemOf(context)}_hold', { 'http-req', 'tcp-req' }, function(txn, route, longest, most)
  if get(txn, route .. '_waiting') >= tonumber(most) then
    add(txn, route .. '_failed', 1)
    add(txn, route .. '_full', 1)
    return txn:set_var('txn.full', true)
  end
  add(txn, route .. '_held', 1)
  add(txn, route .. '_waiting', 1)
  local from, waited = txn.f:date(0, 'ms'), 0
  while from + waited < get(txn, route .. '_until')
      and waited < math.max(tonumber(longest), get(txn, route .. '_wait')) do
    core.msleep(waited < 200 and 4 or 20)
    waited = txn.f:date(0, 'ms') - from
  end
  add(txn, route .. '_waiting', -1)
  txn:set_var(route .. '_longest', math.max(waited, get(txn, route .. '_longest')))
end, 3)
`;
