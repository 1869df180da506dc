import { once } from 'node:events';
import { type ClientHttp2Session, connect, type IncomingHttpHeaders, type OutgoingHttpHeaders } from 'node:http2';
import { FOR_A } from './certificates.ts';

export interface Http2Reply {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly trailers: IncomingHttpHeaders;
  readonly body: string;
}

/** A session with a route that has the pair for a.example.org. */
export const sessionWith = (port: number): ClientHttp2Session =>
  connect(`https://127.0.0.1:${port}`, { ca: FOR_A.certificate, servername: 'a.example.org' }).on(
    'error',
    () => undefined,
  );

/** One request, a POST where it has a body; rejects when its stream is reset. */
export async function askOn(
  session: ClientHttp2Session,
  fields: OutgoingHttpHeaders = {},
  body?: string,
): Promise<Http2Reply> {
  const stream = session.request({ ':method': body === undefined ? 'GET' : 'POST', ...fields });
  const reply = { status: 0, headers: {}, trailers: {}, body: '' };
  stream.on('response', (headers) => Object.assign(reply, { headers, status: headers[':status'] }));
  stream.on('trailers', (trailers) => Object.assign(reply, { trailers }));
  stream.setEncoding('latin1').on('data', (text: string) => {
    reply.body += text;
  });
  if (body !== undefined) stream.end(body);
  await once(stream, 'close');
  return reply;
}
