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
/** An idle connection is closed after `timeout`, before a load balancer drops it without a word. */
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
    const { headers, auth, ...given } = await unless(signal, this.access.requestOptions());
    const body = call.body === undefined ? '' : JSON.stringify(call.body);
    const options: RequestOptions = {
      // Node would otherwise check the certificate against the Host header of a probe.
      servername: isIP(url.hostname.replaceAll(/[[\]]/g, '')) === 0 ? url.hostname : '',
      ...given,
      ...(!call.isAnonymous && { auth }),
      agent: given.agent ?? this.#agent,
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
      // The server may close an idle connection just as it is used again. Every call of Idunn's is safe to repeat.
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
    const late = new AbortController();
    const withdraw = this.#timers.after(withinMs, () => late.abort());
    try {
      const answer = await this.open(call, late.signal);
      const chunks: Buffer[] = [];
      let bytes = 0;
      for await (const chunk of answer as AsyncIterable<Buffer>) {
        chunks.push(chunk);
        bytes += chunk.length;
        if (bytes >= limitBytes) break;
      }
      return { status: answer.statusCode ?? 0, headers: answer.headers, text: Buffer.concat(chunks).toString() };
    } catch (fault) {
      throw late.signal.aborted ? new Error(`no answer within ${withinMs} ms`) : fault;
    } finally {
      withdraw();
    }
  }

  close(): void {
    this.#isClosed = true;
    this.#agent.destroy();
  }
}

/** Yields the whole lines of each chunk. A line beyond `limit` characters is cut to one more than that. */
export async function* linesOf(body: IncomingMessage, limit: number = ANSWER_LIMIT_BYTES): AsyncGenerator<string[]> {
  let rest = '';
  for await (const chunk of body.setEncoding('utf8') as AsyncIterable<string>) {
    const lines = (rest + chunk).split('\n').map((line) => line.slice(0, limit + 1));
    rest = lines.pop() ?? '';
    if (lines.length > 0) yield lines;
  }
  if (rest !== '') yield [rest];
}
