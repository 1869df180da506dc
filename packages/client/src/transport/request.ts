import type { ClientRequest, IncomingMessage, RequestOptions } from 'node:http';
import { subcode } from '@idunn/kernel/messages';
import type { RefusalAnswer } from '@idunn/schemas';
import { type Answer, answered, declined, PROGRESS_HEADER } from '@idunn/schemas/answer';
import { API_HEADER, API_VERSION, CHECKPOINT_HEADER, MEMBER_HEADER } from '../api.ts';
import { type DaemonAddress, nameOfAddress, whyTunnelIsDown } from './tunnel.ts';
import { whileAlive } from './while-alive.ts';

// Not imported, because importing node:http also loads fetch and WebSocket, which costs 15 ms and 13 MB.
const { request } = process.getBuiltinModule('node:http');

/** The largest response that is read into memory. A plan with 10,000 files is far smaller. */
const ANSWER_LIMIT_BYTES = 64 * 1024 * 1024;

export interface ClientOptions {
  /** The member of the region that is to answer, instead of the service's home. */
  readonly member?: string;
  readonly checkpoint?: string | undefined;
  /** Called when another member than the one that was asked has answered. */
  readonly onForwarded?: (member: string) => void;
  /** Called when a response says how the fleet prints deployments without a terminal: `stages` or `phases`. */
  readonly onProgressStyle?: ((style: string) => void) | undefined;
}

export interface ApiRequest extends ClientOptions {
  readonly socket: DaemonAddress;
  readonly method: 'GET' | 'POST';
  readonly path: string;
  readonly body?: unknown;
  /** Used instead of `body`. See `upload`. */
  readonly bytes?: AsyncIterable<Uint8Array>;
  readonly headers?: Readonly<Record<string, string>>;
  readonly signal?: AbortSignal | undefined;
}

/**
 * Opens one request over the daemon's Unix socket. Returns a refusal if no daemon responds or the API version differs.
 */
export async function open(ask: ApiRequest): Promise<Answer<IncomingMessage>> {
  if (typeof ask.socket === 'string') return send(ask, { socketPath: ask.socket });
  const connection = await ask.socket.connect(ask.signal);
  return connection.ok ? send(ask, { createConnection: () => connection.value }) : connection;
}

function send(ask: ApiRequest, way: RequestOptions): Promise<Answer<IncomingMessage>> {
  return new Promise((resolve) => {
    const body = ask.body === undefined ? undefined : JSON.stringify(ask.body);
    const outgoing = request(
      {
        ...way,
        method: ask.method,
        path: ask.path,
        headers: {
          host: 'idunn',
          [API_HEADER]: String(API_VERSION),
          ...(body === undefined
            ? {}
            : { 'content-type': 'application/json', 'content-length': Buffer.byteLength(body) }),
          ...(ask.bytes === undefined ? {} : { 'content-type': 'application/octet-stream' }),
          ...(ask.member === undefined ? {} : { [MEMBER_HEADER]: ask.member }),
          ...(ask.checkpoint === undefined ? {} : { [CHECKPOINT_HEADER]: ask.checkpoint }),
          ...ask.headers,
        },
        ...(ask.signal === undefined ? {} : { signal: ask.signal }),
      },
      (response) => {
        const { [API_HEADER]: spoken, [MEMBER_HEADER]: member, [PROGRESS_HEADER]: progress } = response.headers;
        if (typeof member === 'string') ask.onForwarded?.(member);
        if (typeof progress === 'string') ask.onProgressStyle?.(progress);
        if (spoken === String(API_VERSION)) return resolve(answered(response));
        response.destroy();
        resolve(
          declined(
            'api-version-mismatch',
            `the daemon speaks API version ${String(spoken ?? 'none')}, this program speaks ${API_VERSION}`,
            'Install the same version of Idunn on both sides, then run idunn daemon again.',
          ),
        );
      },
    );
    outgoing.on('error', (error) => resolve(unreachable(ask.socket, error)));
    if (ask.bytes === undefined) outgoing.end(body);
    else pour(ask.bytes, outgoing);
  });
}

function pour(bytes: AsyncIterable<Uint8Array>, outgoing: ClientRequest): void {
  const source = process.getBuiltinModule('node:stream').Readable.from(bytes, { objectMode: false });
  source.on('error', (error) => outgoing.destroy(error));
  outgoing.on('close', () => source.destroy());
  outgoing.on('response', (response) => {
    // Bytes in both directions are a carried connection, on which the request goes on.
    if (response.headers['content-type'] !== 'application/octet-stream') source.unpipe(outgoing);
    // An early response leaves the request unfinished, so its connection cannot be reused.
    if (!outgoing.writableEnded) response.on('close', () => outgoing.destroy());
  });
  outgoing.flushHeaders();
  source.pipe(outgoing);
}

/** Sends one request and returns its JSON response. */
export const askJson = <T>(ask: ApiRequest): Promise<Answer<T>> =>
  ofOneAlive(ask, async (asked) => {
    const opened = await open(asked);
    return opened.ok ? readAnswer(asked, opened.value) : opened;
  });

/** Waits for a response as long as the daemon still responds to liveness checks. */
const ofOneAlive = <T>(ask: ApiRequest, work: (ask: ApiRequest) => Promise<Answer<T>>): Promise<Answer<T>> =>
  whileAlive({
    work: (signal) =>
      work({ ...ask, signal: ask.signal === undefined ? signal : AbortSignal.any([ask.signal, signal]) }),
    beat: async (signal) => {
      const said = await open({ socket: ask.socket, method: 'GET', path: '/v1/version', signal });
      if (said.ok) said.value.resume();
    },
    silent: (silentMs) => silent(ask.socket, silentMs),
  });

/** Returns the JSON of a response, or the refusal that it carries. */
export async function readAnswer<T>(
  ask: Pick<ApiRequest, 'socket' | 'path'>,
  response: IncomingMessage,
): Promise<Answer<T>> {
  const text = await readText(response).catch((error: unknown) => unreachable(ask.socket, error));
  if (typeof text !== 'string') return text;
  const value = parse(text);
  if (value === undefined) return unexpected(ask.path, `status ${response.statusCode} without JSON`);
  if (response.statusCode === 200) return answered(value as T);
  const refusal = (value as { refusal?: unknown }).refusal;
  if (typeof refusal !== 'object' || refusal === null) {
    return unexpected(ask.path, `status ${response.statusCode}: ${text.slice(0, 200)}`);
  }
  return { ok: false, refusal: refusal as never };
}

/** Sends one request and returns its text response, such as the metrics. */
export const askText = (ask: ApiRequest): Promise<Answer<string>> =>
  ofOneAlive(ask, async (asked) => {
    const opened = await open(asked);
    if (!opened.ok) return opened;
    const text = await readText(opened.value).catch((error: unknown) => unreachable(ask.socket, error));
    return typeof text === 'string' ? answered(text) : text;
  });

async function readText(response: IncomingMessage): Promise<string> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of response as AsyncIterable<Buffer>) {
    bytes += chunk.length;
    if (bytes > ANSWER_LIMIT_BYTES) throw new Error(`the answer is longer than ${ANSWER_LIMIT_BYTES} bytes`);
    chunks.push(chunk);
  }
  return Buffer.concat(chunks).toString('utf8');
}

function parse(text: string): unknown {
  try {
    return JSON.parse(text) as unknown;
  } catch {
    return undefined;
  }
}

const unexpected = (path: string, what: string): Answer<never> =>
  declined('daemon-answer-unexpected', `${path} answered ${what}`, 'Run idunn doctor, and look at the daemon log.');

const silent = (socket: DaemonAddress, silentMs: number): Answer<never> =>
  declined(
    'daemon-silent',
    `the daemon takes connections on ${nameOfAddress(socket)} and has answered nothing for ${silentMs / 1_000} s`,
    'Wait if the machine is busy. If its process is stopped, send it SIGCONT; if it hangs, end it with SIGKILL and ' +
      'run idunn daemon --detach: services keep running.',
  );

const unreachable = (socket: DaemonAddress, error: unknown): Answer<never> => ({
  ok: false,
  refusal: whyTunnelIsDown(socket) ?? daemonUnreachable(nameOfAddress(socket), error),
});

/** Converts a daemon connection error into a refusal. */
export function daemonUnreachable(socket: string, error: unknown): RefusalAnswer {
  const code = (error as NodeJS.ErrnoException).code;
  const why =
    code === 'ENOENT'
      ? 'it is not there'
      : code === 'ECONNREFUSED'
        ? 'no process listens on it'
        : code === 'EACCES'
          ? 'it belongs to another user'
          : (error as Error).message;
  return {
    code: 'daemon-unreachable',
    reason: `the daemon does not answer on ${socket}: ${why}`,
    remedy:
      code === 'EACCES'
        ? 'Run the command as the user that runs the daemon; for root, with sudo.'
        : 'Run idunn daemon --detach.',
    ...((code === 'ENOENT' || code === 'ECONNREFUSED') && { detail: subcode('daemon-missing') }),
    ...(code === 'EACCES' && { detail: subcode('daemon-of-another-user') }),
  };
}
