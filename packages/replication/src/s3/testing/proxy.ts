import { once } from 'node:events';
import { createServer, type IncomingHttpHeaders, type RequestListener, request } from 'node:http';
import type { AddressInfo } from 'node:net';
import { buffer } from 'node:stream/consumers';

interface Scope {
  after(end: () => Promise<void>): void;
}

export interface StoreAnswer {
  readonly status: number;
  readonly headers?: IncomingHttpHeaders;
  readonly body?: Uint8Array | string;
}

/** One whole request that the proxy holds. */
export interface HeldRequest {
  readonly method: string;
  readonly url: string;
  /** May be changed before `pass`. */
  readonly headers: IncomingHttpHeaders;
  readonly body: Uint8Array;
  /** Gives it to the store, whether or not the client still listens. */
  readonly pass: () => Promise<StoreAnswer>;
  /** Resets the client's connection. */
  readonly reset: () => void;
}

/** A server on loopback that ends with the test. Answers its URL. */
export async function serve(t: Scope, listener: RequestListener): Promise<string> {
  const server = createServer(listener).listen(0, '127.0.0.1');
  await once(server, 'listening');
  t.after(async () => {
    server.close().closeAllConnections();
    await once(server, 'close');
  });
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

/** Stands before a store on loopback, and lets `meddle` answer each request. `null`: it gets no answer. */
export const startProxy = (
  t: Scope,
  port: number,
  meddle: (held: HeldRequest) => Promise<StoreAnswer | null>,
): Promise<string> =>
  serve(t, (incoming, outgoing) => {
    const { method = '', url = '', headers } = incoming;
    const reset = (): void => void (incoming.socket.destroyed || incoming.socket.resetAndDestroy());
    const passing = (body: Uint8Array) => (): Promise<StoreAnswer> =>
      new Promise((resolve, reject) => {
        request({ host: '127.0.0.1', port, method, path: url, headers, agent: false }, (answer) => {
          const { statusCode: status = 0, headers: theirs } = answer;
          buffer(answer).then((bytes) => resolve({ status, headers: theirs, body: bytes }), reject);
        })
          .once('error', reject)
          .end(body);
      });
    buffer(incoming)
      .then((body) => meddle({ method, url, headers, body, pass: passing(body), reset }))
      .then((answer) => answer !== null && outgoing.writeHead(answer.status, answer.headers).end(answer.body))
      .catch(reset);
  });

/** An error as S3 sends it. */
export const s3Error = (status: number, code: string): StoreAnswer => ({
  status,
  headers: { 'content-type': 'application/xml' },
  body: `<Error><Code>${code}</Code><Message>Said by the test.</Message></Error>`,
});

/**
 * Makes of a store one that ignores a condition. A condition is signed, so it cannot be taken out of the request: the
 * write is made anew by `overwrite`, which gets the key beneath the bucket.
 */
export const ignoring =
  (header: 'if-match' | 'if-none-match', overwrite: (key: string, body: Uint8Array) => Promise<unknown>) =>
  async ({ method, url, headers, body, pass }: HeldRequest): Promise<StoreAnswer> => {
    if (method !== 'PUT' || headers[header] === undefined) return pass();
    await overwrite(url.replace(/^\/[^/]+\/|\?.*/g, ''), body);
    return { status: 200, headers: { etag: '"ignored"' } };
  };
