import { type IncomingMessage, type OutgoingHttpHeaders, request, type ServerResponse } from 'node:http';
import { pipeline } from 'node:stream';
import {
  API_HEADER,
  API_VERSION,
  createClient,
  daemonUnreachable,
  KEY_HEADER,
  type Problem,
  type RefusalAnswer,
} from '@idunn/client';
import { KEY_ADDED_HEADER } from '@idunn/client/api';
import { readUpTo } from '../edge/secret-input.ts';
import { socketUnreachable } from '../tenant.ts';
import { jsonOf } from './greeting.ts';
import { isAnothersDaemon, remoteRefusal } from './no-greeting.ts';
import { permit, type Restriction } from './permit.ts';

/** The same as the daemon's limit. */
const BODY_LIMIT_BYTES = 64 * 1024;

const LOG_IN = 'Log in as the user that runs the daemon. If that is root, you can use ssh+sudo://USER@SERVER.';
const OR_SETUP = ' If idunn setup made the fleet, repeat that from here.';

export interface RelayOptions {
  readonly socket: string;
  readonly restriction: Restriction | null;
  readonly isTenant: boolean;
  nowMs(): number;
}

/** The request that goes to the daemon. `piped`: the body is streamed unchanged. */
interface Onward {
  readonly path: string;
  readonly headers: OutgoingHttpHeaders;
  readonly body: 'piped' | { readonly text: string };
}

/** Forwards one request to the daemon, if the key permits it, and relays the response. */
export async function relay(options: RelayOptions, asked: IncomingMessage, answer: ServerResponse): Promise<void> {
  const { socket, restriction } = options;
  const onward = restriction === null ? asItCame(asked) : await judged(options, restriction, asked);
  if ('code' in onward) return decline(asked, answer, forOperator(onward));
  if (answer.closed) return;
  const { path, headers, body } = onward;
  const outgoing = request({ socketPath: socket, agent: false, method: asked.method, path, headers }, (response) => {
    // The refusal for a missing target lists the other targets, so strip its detail.
    if (restriction !== null && response.statusCode === 404) return void declineBriefly(asked, answer, response);
    answer.writeHead(response.statusCode ?? 500, response.headers).flushHeaders();
    pipeline(response, answer, () => undefined);
  });
  outgoing.on('error', (error) => {
    const why = options.isTenant ? socketUnreachable(socket, error) : forOperator(daemonUnreachable(socket, error));
    if (!answer.headersSent) decline(asked, answer, why);
  });
  answer.on('close', () => outgoing.destroy());
  // Without keep-alive, the daemon would close the connection on a refused upload, and its response could be lost.
  outgoing.setHeader('connection', 'keep-alive');
  if (body !== 'piped') return void outgoing.end(body.text);
  outgoing.flushHeaders();
  asked.pipe(outgoing);
}

function asItCame({ url = '', headers }: IncomingMessage): Onward {
  const { [KEY_HEADER]: _claimed, ...others } = headers;
  return { path: url, headers: others, body: 'piped' };
}

async function judged(
  options: RelayOptions,
  restriction: Restriction,
  asked: IncomingMessage,
): Promise<Onward | RefusalAnswer> {
  const away: RefusalAnswer[] = [];
  const permitted = await permit(restriction, {
    method: asked.method ?? '',
    url: asked.url ?? '',
    nowMs: options.nowMs(),
    async text() {
      const bytes = await readUpTo(asked.iterator({ destroyOnReturn: false }), BODY_LIMIT_BYTES).catch(() => null);
      return bytes === null || bytes.length > BODY_LIMIT_BYTES ? null : bytes.toString('utf8');
    },
    async targetOf(id) {
      const found = await createClient(options.socket).transaction(id);
      if (!found.ok && found.refusal.code !== 'transaction-unknown') away.push(found.refusal);
      return found.ok ? found.value.target : null;
    },
  });
  if ('denied' in permitted) return away[0] ?? remoteRefusal('access-denied', permitted.denied);
  const { path, body } = permitted;
  const passed = Object.entries(asked.headers).filter(([name]) => name === API_HEADER || name === 'last-event-id');
  const key = { [KEY_HEADER]: restriction.name, [KEY_ADDED_HEADER]: restriction.addedMs ?? 0 };
  const headers = { ...Object.fromEntries(passed), host: 'idunn', ...key };
  if (body === 'none') return { path, headers, body: { text: '' } };
  if (body === 'bytes')
    return { path, headers: { ...headers, 'content-type': 'application/octet-stream' }, body: 'piped' };
  return {
    path,
    headers: { ...headers, 'content-type': 'application/json' },
    body: { text: JSON.stringify(body.json) },
  };
}

async function declineBriefly(
  asked: IncomingMessage,
  answer: ServerResponse,
  response: IncomingMessage,
): Promise<void> {
  const bytes = await readUpTo(response, BODY_LIMIT_BYTES).catch(() => '');
  const refusal = (jsonOf(bytes.toString()) as Problem | undefined)?.refusal;
  if (refusal === undefined) return void answer.destroy();
  decline(asked, answer, { code: refusal.code, reason: refusal.reason, remedy: refusal.remedy });
}

function forOperator(why: RefusalAnswer): RefusalAnswer {
  const remedy = isAnothersDaemon(why)
    ? LOG_IN
    : `On the server: ${why.remedy}${why.code === 'daemon-unreachable' ? OR_SETUP : ''}`;
  return why.code.startsWith('daemon-') ? { ...why, remedy } : why;
}

function decline(asked: IncomingMessage, answer: ServerResponse, refusal: RefusalAnswer): void {
  asked.unpipe().resume();
  answer.writeHead(422, { [API_HEADER]: API_VERSION, 'content-type': 'application/json' });
  answer.end(JSON.stringify({ schema: 'idunn.refusal/v1', refusal }));
}
