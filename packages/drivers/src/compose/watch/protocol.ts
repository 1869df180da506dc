// Finds out what a container's port speaks, by asking it.
import { request } from 'node:http';
import { connect, type Socket } from 'node:net';
import { connect as connectTls } from 'node:tls';
import type { PortAnswer } from '@idunn/release';

const TIMEOUT_MS = 3_000;
/** A client's first bytes in HTTP/2, with an empty SETTINGS frame (RFC 9113, 3.4). */
const HTTP2_PREFACE = 'PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\x04\0\0\0\0\0';
const SETTINGS_FRAME = 4;

interface Address {
  readonly host: string;
  readonly port: number;
}

/**
 * Asks for `/`, or for `url` as the router would pass it on. A port counts as `http` only if a router that speaks
 * HTTP/1.1 loses nothing: many a TLS port answers plain HTTP with an error page, and gRPC may share a port with HTTP.
 */
export async function probePort(address: Address, url: URL | null, signal: AbortSignal): Promise<PortAnswer> {
  const answer = await get(address, url, signal);
  if (typeof answer === 'string') return answer;
  const { status, location = '' } = answer;
  if (url !== null) {
    const isRedirect = status >= 300 && status < 400 && location !== '';
    // An app may send a visitor back to the same page once, to set a cookie.
    return isRedirect && !answer.setsCookie && URL.parse(location, url.href)?.href === url.href ? 'loop' : 'http';
  }
  if (status === 400 || status >= 500) return 'other';
  return (await speaksTls(address, signal)) || (await speaksHttp2(address, signal)) ? 'other' : 'http';
}

type Response = { readonly status: number; readonly location: string | undefined; readonly setsCookie: boolean };

function get({ host, port }: Address, url: URL | null, signal: AbortSignal): Promise<Response | 'closed' | 'other'> {
  const forwarded = url && {
    'x-forwarded-proto': 'https',
    'x-forwarded-host': url.host,
    'x-forwarded-port': url.port || '443',
  };
  const headers = { host: url?.host ?? 'localhost', 'user-agent': 'idunn', ...forwarded };
  const options = { host, port, path: url?.pathname ?? '/', headers, agent: false, signal: limited(signal) };
  return new Promise((resolve) => {
    request(options, (response) => {
      const { location, 'set-cookie': cookie } = response.headers;
      resolve({ status: response.statusCode ?? 0, location, setsCookie: cookie !== undefined });
      response.destroy();
    })
      .on('error', (error: NodeJS.ErrnoException) => resolve(error.code === 'ECONNREFUSED' ? 'closed' : 'other'))
      .end();
  });
}

const limited = (signal: AbortSignal): AbortSignal => AbortSignal.any([signal, AbortSignal.timeout(TIMEOUT_MS)]);

/** Resolves with what `listen` reports, or with `false` once the socket ends or stays silent. Closes the socket. */
function outcomeOf(socket: Socket, signal: AbortSignal, listen: (report: (found: boolean) => void) => void) {
  const deadline = limited(signal);
  return new Promise<boolean>((resolve) => {
    deadline.addEventListener('abort', () => resolve(false));
    socket.on('error', () => resolve(false)).on('close', () => resolve(false));
    listen(resolve);
  }).finally(() => socket.destroy());
}

function speaksTls(address: Address, signal: AbortSignal): Promise<boolean> {
  // Nothing is sent over this connection, so its certificate does not matter.
  const socket = connectTls({ ...address, rejectUnauthorized: false });
  return outcomeOf(socket, signal, (report) => {
    socket.on('secureConnect', () => report(true));
    // An alert comes from a TLS server too, such as one that has no certificate for a client without a name.
    socket.prependListener('error', (error: NodeJS.ErrnoException) => report(error.code?.includes('ALERT') === true));
  });
}

function speaksHttp2(address: Address, signal: AbortSignal): Promise<boolean> {
  const socket = connect(address);
  socket.write(HTTP2_PREFACE, 'latin1');
  return outcomeOf(socket, signal, (report) => socket.once('data', (bytes) => report(bytes[3] === SETTINGS_FRAME)));
}
