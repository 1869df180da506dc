import { createServer, type IncomingMessage, request, type Server } from 'node:http';
import { connect } from 'node:net';
import { pipeline } from 'node:stream';
import { connect as connectTls } from 'node:tls';
import type { ProgramLink } from '@idunn/config';

/** A server that passes plain HTTP on to a route that expects its domain, its prefix or TLS. */
export function throughRoute(
  address: ProgramLink['address'],
  { domain, prefix, tls }: NonNullable<ProgramLink['http']>,
): Server {
  // The certificate is not verified: it may be private or not issued yet, and the caller asked only for plain HTTP.
  const createConnection = () =>
    tls ? connectTls({ ...address, servername: domain, rejectUnauthorized: false }) : connect(address);
  const pass = ({ method, url, headers }: IncomingMessage) =>
    request({ createConnection, method, path: prefix + url, headers: { ...headers, host: domain } });
  return createServer({ requestTimeout: 0 }, (incoming, response) => {
    const outgoing = pass(incoming).on('error', () => response.destroy());
    outgoing.on('response', (answer) =>
      pipeline(answer, response.writeHead(answer.statusCode ?? 502, answer.rawHeaders), () => {}),
    );
    response.on('close', () => outgoing.destroy());
    incoming.pipe(outgoing);
  }).on('upgrade', ({ method, url, headersDistinct }, client, head) => {
    const lines = Object.entries({ ...headersDistinct, host: [domain] }).map(
      ([name, all]) => `${name}: ${all.join(', ')}\r\n`,
    );
    const server = createConnection();
    // A socket that closed as soon as the route ends would cut off what is still on the way.
    server.allowHalfOpen = true;
    server.write(
      Buffer.concat([Buffer.from(`${method} ${prefix}${url} HTTP/1.1\r\n${lines.join('')}\r\n`, 'latin1'), head]),
    );
    pipeline(client, server, client, () => {});
  });
}
