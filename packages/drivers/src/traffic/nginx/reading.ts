import type { RouteObservation, RouteState } from '@idunn/authority';
import { type Evidence, seen, unknown } from '@idunn/kernel';
import type { Snapshot } from '@idunn/router';
import type { ProxyOptions } from '../proxies/port.ts';
import { routeStateOf } from '../proxies/records.ts';
import { requestThroughRoute } from '../router/observe.ts';
import { askNginx, streamReaches } from './ask.ts';
import { MEMBER_HEADER } from './locations.ts';
import type { NginxPlaces } from './places.ts';
import { backendOf, shortDigest } from './syntax.ts';

const OBSERVE_MS = 5_000;

/** The published route, checked against what nginx reports. A member counts only if nginx sends traffic to it (I3). */
export async function readRoute(places: NginxPlaces, served: Snapshot): Promise<Evidence<RouteState>> {
  const answer = await askNginx(places, served.contract.name);
  if (answer.kind !== 'seen') return answer;
  const [digest, backend = ''] = answer.value.split(' ');
  const state = routeStateOf(served, []);
  const isCurrent = digest === shortDigest(served.contract);
  if (isCurrent && backend === backendOf(served)) return seen(state);
  const because = isCurrent ? `nginx sends to ${backend || 'nobody'}.` : 'nginx has not taken up the route.';
  const members = backend === backendOf(served) ? state.members : [];
  return seen({ ...state, members, amiss: { kind: 'lagging', because } });
}

/** Sends one request through the route's stable address, or opens one connection if `path` is `null`. */
export async function observeRoute(
  served: Snapshot,
  { path, host, token }: { readonly path: string | null; readonly host: string | undefined; readonly token: string },
  { timers, redact }: ProxyOptions,
): Promise<Evidence<RouteObservation>> {
  const { contract, members } = served;
  const [member] = members;
  if (member === undefined) return unknown('the route has no member');
  const { incarnation, activation, backend } = member;
  if (path === null) {
    const isReached = await streamReaches(contract.listen, backend, timers);
    return isReached ? seen({ incarnation, status: null, body: null }) : unknown('nginx connected to no member');
  }

  const route = { ...contract, tls: contract.tls !== null };
  const response = await requestThroughRoute(route, { path, host }, `${token} ${contract.name}`, OBSERVE_MS, timers);
  if (response.kind === 'failed') return unknown(response.because);
  const { status, headers, body } = response;
  const [usedBackend, tookS = '-'] = String(headers[MEMBER_HEADER] ?? '').split(' ');
  if (tookS === '-') return unknown(`no member answered: nginx answered ${status} by itself`);
  if (usedBackend !== backendOf(served)) return unknown(`nginx sent the request to ${usedBackend}`);
  return seen({ incarnation, status, body: body === null ? null : await redact(activation, body) });
}
