import { connect } from 'node:net';
import type { RouteObservation } from '@idunn/authority';
import { type Evidence, type Outcome, ok, pause, seen, unknown } from '@idunn/kernel';
import { nameToAsk, reachable, type Snapshot } from '@idunn/router';
import type { ProxyOptions } from '../proxies/port.ts';
import { requestThroughRoute } from '../router/observe.ts';
import type { Master } from './master.ts';
import { type HaproxyContext, launchOf, MEMBER_HEADER, shortDigest, variablesOf } from './names.ts';

const OBSERVE_MS = 5_000;
const LOOK_MS = 5;

interface Observed {
  readonly context: HaproxyContext;
  readonly master: Master;
}

/** Sets one of the route's variables, and returns the worker in which it was set. */
async function note(
  { context, master }: Observed,
  route: string,
  name: string,
  text: string,
): Promise<Outcome<number>> {
  const processes = await master.processes();
  if (!processes.ok) return processes;
  const reply = await master.tell(
    processes.value.current,
    `set var ${variablesOf(context, route)}_${name} str(${text})`,
  );
  return reply.ok ? ok(processes.value.current) : reply;
}

/** Sends one request through the route. HAProxy names the server in its answer if the request has our nonce. */
export async function observeRequest(
  { timers, ids, redact }: ProxyOptions,
  observed: Observed,
  served: Snapshot,
  { path, host }: { readonly path: string; readonly host: string | undefined },
): Promise<Evidence<RouteObservation>> {
  const nonce = shortDigest(ids.fresh('observe'));
  const noted = await note(observed, served.contract.name, 'nonce', nonce);
  if (!noted.ok) return unknown(noted.refusal.reason);
  const { tls, prefixes: [prefix] = [] } = served.contract;
  const route = { ...served.contract, tls: tls !== null };
  // The health path is given as the service sees it. So request the prefix, and let the backend replace it with the
  // health path.
  const asked = { path: prefix === undefined ? path : `${prefix}/`, host };
  const glimpse = await requestThroughRoute(route, asked, nonce + path, OBSERVE_MS, timers);
  if (glimpse.kind === 'failed') return unknown(glimpse.because);
  const launch = launchOf(String(glimpse.headers[MEMBER_HEADER]));
  if (launch === null) return unknown(`no member answered: HAProxy answered ${glimpse.status}`);
  const body = glimpse.body === null ? null : await redact(launch.activation, glimpse.body);
  return seen({ incarnation: launch.incarnation, status: glimpse.status, body });
}

/** HAProxy records the server of each stream that it connects. We open a stream to ensure that there is one. */
export async function observeStream(
  { timers }: ProxyOptions,
  observed: Observed,
  { contract }: Snapshot,
): Promise<Evidence<RouteObservation>> {
  const { context, master } = observed;
  const reached = `${variablesOf(context, contract.name)}_reached`;
  const cleared = await note(observed, contract.name, 'reached', 'nobody');
  if (!cleared.ok) return unknown(cleared.refusal.reason);
  const place = { host: reachable(contract.listen.host), port: contract.listen.port };
  const servername = nameToAsk(contract.names) ?? '';
  const socket =
    contract.tls === null
      ? connect(place)
      : process.getBuiltinModule('node:tls').connect({ ...place, servername, rejectUnauthorized: false });
  let because = 'no member could be connected to';
  socket.resume().on('error', (error: Error) => {
    because = error.message;
  });
  try {
    for (let waitedMs = 0; waitedMs < OBSERVE_MS; waitedMs += LOOK_MS) {
      const wasOver = socket.destroyed;
      const noted = await master.variables(cleared.value, reached);
      if (!noted.ok) return unknown(noted.refusal.reason);
      const launch = launchOf(noted.value[0] ?? '');
      if (launch !== null) return seen({ incarnation: launch.incarnation, status: null, body: null });
      if (wasOver) break;
      await pause(timers, LOOK_MS);
    }
    return unknown(because);
  } finally {
    socket.destroy();
  }
}
