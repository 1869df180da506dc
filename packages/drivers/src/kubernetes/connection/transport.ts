import http, { type IncomingMessage } from 'node:http';
import https, { type RequestOptions } from 'node:https';
import { isIP } from 'node:net';
import { isErrno, type Timers, unless } from '@idunn/kernel';
import type { ClusterAccess } from '@idunn/ladder/kubernetes';

export interface ClusterCall {
  readonly method?: string;
  readonly path: string;
  readonly query?: Readonly<Record<string, string>>;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: unknown;
  /** Leaves out the token. */
  readonly isAnonymous?: true;
}

export interface ClusterReply {
  readonly status: number;
  readonly headers: IncomingMessage['headers'];
  readonly text: string;
}

export const ANSWER_MS = 15_000;
const ANSWER_LIMIT_BYTES = 2 ** 26;
/** An idle connection is closed after `timeout`, before a load balancer silently drops it. */
const POOL = { keepAlive: true, keepAliveMsecs: 15_000, maxFreeSockets: 16, timeout: 30_000 } as const;

/** HTTP to one API server, over connections that stay open. Every method rejects if no answer arrives. */
export class ApiTransport {
  readonly access: ClusterAccess;
  readonly #timers: Timers;
  readonly #protocol: typeof http | typeof https;
  readonly #agent: http.Agent;
  #isClosed = false;

  constructor(access: ClusterAccess, timers: Timers) {
    this.access = access;
    this.#timers = timers;
    this.#protocol = access.server.startsWith('http:') ? http : https;
    this.#agent = new this.#protocol.Agent(POOL);
  }

  /** Resolves once the headers are there. `signal` also ends the body. */
  async open(call: ClusterCall, signal: AbortSignal): Promise<IncomingMessage> {
    const url = new URL(this.access.server.replace(/\/$/, '') + call.path);
    for (const [name, value] of Object.entries(call.query ?? {})) url.searchParams.set(name, value);
    const { headers, auth, ...accessOptions } = await unless(signal, this.access.requestOptions());
    const body = call.body === undefined ? '' : JSON.stringify(call.body);
    const options: RequestOptions = {
      // Node would otherwise check the certificate against the Host header of a probe.
      servername: isIP(url.hostname.replaceAll(/[[\]]/g, '')) === 0 ? url.hostname : '',
      ...accessOptions,
      ...(!call.isAnonymous && { auth }),
      agent: accessOptions.agent ?? this.#agent,
      method: call.method ?? 'GET',
      headers: {
        'user-agent': 'idunn',
        ...(body !== '' && { 'content-type': 'application/json', 'content-length': Buffer.byteLength(body) }),
        ...Object.fromEntries(call.isAnonymous ? [] : Object.entries(headers ?? {})),
        ...call.headers,
      },
      signal,
    };
    return new Promise((resolve, reject) => {
      let isAnswered = false;
      const request = this.#protocol.request(url, options, (answer) => {
        isAnswered = true;
        resolve(answer);
      });
      // Retry if the server closed an idle connection just as it was reused. All of Idunn's calls are safe to repeat.
      request.on('error', (error) =>
        !isAnswered && request.reusedSocket && !this.#isClosed && isErrno(error, 'ECONNRESET', 'EPIPE')
          ? resolve(this.open(call, signal))
          : reject(error),
      );
      request.end(body);
    });
  }

  /** Reads the whole answer, or about `limitBytes` of it. */
  async send(
    call: ClusterCall,
    withinMs: number = ANSWER_MS,
    limitBytes: number = ANSWER_LIMIT_BYTES,
  ): Promise<ClusterReply> {
    const timeout = new AbortController();
    const cancelTimeout = this.#timers.after(withinMs, () => timeout.abort());
    try {
      const answer = await this.open(call, timeout.signal);
      const chunks: Buffer[] = [];
      let bytes = 0;
      for await (const chunk of answer as AsyncIterable<Buffer>) {
        chunks.push(chunk);
        bytes += chunk.length;
        if (bytes >= limitBytes) break;
      }
      return { status: answer.statusCode ?? 0, headers: answer.headers, text: Buffer.concat(chunks).toString() };
    } catch (fault) {
      throw timeout.signal.aborted ? new Error(`no answer within ${withinMs} ms`) : fault;
    } finally {
      cancelTimeout();
    }
  }

  close(): void {
    this.#isClosed = true;
    this.#agent.destroy();
  }
}

/**
 * Yields each chunk's complete lines. A long line is truncated to `limit + 1` characters, so that the caller can tell.
 */
export async function* linesOf(body: IncomingMessage, limit: number = ANSWER_LIMIT_BYTES): AsyncGenerator<string[]> {
  let partialLine = '';
  for await (const chunk of body.setEncoding('utf8') as AsyncIterable<string>) {
    const lines = (partialLine + chunk).split('\n').map((line) => line.slice(0, limit + 1));
    partialLine = lines.pop() ?? '';
    if (lines.length > 0) yield lines;
  }
  if (partialLine !== '') yield [partialLine];
}
