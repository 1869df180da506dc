// A firewall may leave only the websites' ports open. So a forwarding router enters there, by an HTTP upgrade, and
// then speaks the routers' own protocol, which encrypts and authenticates.
import { connect, type Socket } from 'node:net';
import { type Duplex, duplexPair } from 'node:stream';
import { connect as connectTls } from 'node:tls';
import { statusLine } from '../http/registry.ts';
import { LIMITS } from '../limits.ts';
import { addressText } from '../model/place.ts';
import type { ClientSide } from '../proxy/sides.ts';
import { connectFailure, ignore } from '../proxy/socket.ts';
import { entrancePath, FORWARD_PROTOCOL, type RouterEntrance } from './schema.ts';

const SWITCHING = 'HTTP/1.1 101 ';
const HEAD_END = '\r\n\r\n';

/** Connects to an entrance. Bytes may be written at once, which saves a round trip. */
export function enter(entrance: RouterEntrance, target: string): Duplex {
  const [near, far] = duplexPair();
  const socket = dial(entrance).setNoDelay(true);
  const upgrade = `Connection: Upgrade\r\nUpgrade: ${FORWARD_PROTOCOL}`;
  socket.write(`GET ${entrancePath(target)} HTTP/1.1\r\nHost: ${addressText(entrance)}\r\n${upgrade}${HEAD_END}`);
  far.on('error', ignore).pipe(socket);

  let answer = Buffer.alloc(0);
  const turnedAway = (): void => void socket.destroy(connectFailure('another server answers', 'no upgrade'));
  const readHead = (piece: Buffer): void => {
    answer = Buffer.concat([answer, piece]);
    const end = answer.indexOf(HEAD_END);
    if (end === -1 && answer.length < LIMITS.backendHeaderBytes) return;
    if (end === -1 || answer.toString('latin1', 0, SWITCHING.length) !== SWITCHING) return turnedAway();
    socket.off('data', readHead).off('end', turnedAway);
    far.write(answer.subarray(end + HEAD_END.length));
    socket.pipe(far);
  };
  socket.on('data', readHead).on('end', turnedAway);
  socket.on('error', (error) => near.destroy(error));
  // After a clean end, the reader may still have bytes to take.
  socket.on('close', () => socket.readableEnded || near.destroy());
  near.on('close', () => (near.writableFinished ? socket.destroySoon() : socket.destroy()));
  return near;
}

function dial({ host, port, tlsName }: RouterEntrance): Socket {
  const options = { host, port, allowHalfOpen: true };
  if (tlsName === undefined) return connect(options);
  // The website's certificate proves nothing here, and may be a placeholder. The key inside proves who answers.
  return connectTls({ ...options, ...(tlsName !== '' && { servername: tlsName }), rejectUnauthorized: false });
}

/** Accepts the upgrade of `enter`, and returns the connection. `null` if the client cannot upgrade. */
export function letIn(client: ClientSide): Socket | null {
  const head = { status: 101, statusLine: statusLine(101), lines: '', upgrade: FORWARD_PROTOCOL };
  const rest = { framing: null, persistent: false, dated: true, type: null, rejectedBeforeEffect: false };
  const detached = client.upgrade?.({ ...head, ...rest });
  if (detached !== undefined && detached.early.length > 0) detached.socket.unshift(detached.early);
  return detached?.socket ?? null;
}
