import type { IncomingHttpHeaders } from 'node:http';
import type { RouteState } from '@idunn/authority';
import type { Timers } from '@idunn/kernel';
import { addressText, nameToAsk, OBSERVE_HEADER, reachable } from '@idunn/router';

/** Maximum number of response bytes kept for display. */
const BODY_BYTES = 2_048;

/** What a client of the stable route saw. */
export type Glimpse =
  /** `body`: the start of a non-2xx response, which explains the failure (F5). `null` for a 2xx response. */
  | {
      readonly kind: 'answered';
      readonly status: number;
      readonly headers: IncomingHttpHeaders;
      readonly body: string | null;
    }
  | { readonly kind: 'failed'; readonly because: string };

/** Without `tls`, a website has TLS if it has certificates. */
type RouterEntrance = Pick<RouteState, 'listen' | 'names' | 'tls'> & { readonly certificates?: readonly unknown[] };

/** One real request through the stable endpoint, on a connection of its own. */
export function requestThroughRoute(
  { listen, names, certificates = [], tls = certificates.length > 0 }: RouterEntrance,
  { path, host }: { readonly path: string; readonly host: string | undefined },
  nonce: string,
  withinMs: number,
  timers: Timers,
): Promise<Glimpse> {
  return new Promise((resolve) => {
    const name = nameToAsk(names);
    const headers = { Host: name ?? host ?? addressText(listen), [OBSERVE_HEADER]: nonce };
    const place = { host: reachable(listen.host), port: listen.port, path, headers, agent: false } as const;
    // The nonce proves who answers, so the certificate is not verified here.
    const attempt = !tls
      ? process.getBuiltinModule('node:http').request(place)
      : process
          .getBuiltinModule('node:https')
          .request({ ...place, rejectUnauthorized: false, ...(name === undefined ? {} : { servername: name }) });
    const withdraw = timers.after(withinMs, () => attempt.destroy(new Error(`no answer within ${withinMs} ms`)));
    const end = (glimpse: Glimpse): void => {
      withdraw();
      attempt.destroy();
      resolve(glimpse);
    };
    attempt.on('response', (answer) => {
      const status = answer.statusCode ?? 0;
      const head = { kind: 'answered', status, headers: answer.headers } as const;
      if (status >= 200 && status < 300) return end({ ...head, body: null });
      let body = Buffer.alloc(0);
      const tell = (): void => end({ ...head, body: body.toString('utf8') });
      answer.on('data', (chunk: Buffer) => {
        body = Buffer.concat([body, chunk]).subarray(0, BODY_BYTES);
        if (body.length === BODY_BYTES) tell();
      });
      answer.on('end', tell);
      answer.on('error', tell); // What came until then was said.
    });
    attempt.on('error', (error) => end({ kind: 'failed', because: error.message }));
    attempt.end();
  });
}
