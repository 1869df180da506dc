// BuildKit takes secrets only from a session: a connection that its client opens, and then serves gRPC on.
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { request } from 'node:http';
import { createServer, type ServerHttp2Stream } from 'node:http2';
import type { Socket } from 'node:net';
import { Duplex } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { fieldsOf } from './trace.ts';

const GET_SECRET = '/moby.buildkit.secrets.v1.Secrets/GetSecret';
const HEALTH = '/grpc.health.v1.Health/Check';
const STATUS = { ok: '0', notFound: '5', unimplemented: '12' } as const;
/** A gRPC message follows a flag and its length. */
const PREFIX_BYTES = 5;
/** Field 1 as a number, with the value SERVING. */
const SERVING = Buffer.from([0x08, 1]);

/** Serves the secrets by their ids, until it is disposed of. Throws if Docker opens no session. */
export async function openSecretSession(socketPath: string, secrets: ReadonlyMap<string, string>, signal: AbortSignal) {
  const id = randomUUID();
  const headers = {
    connection: 'Upgrade',
    upgrade: 'h2c',
    'x-docker-expose-session-uuid': id,
    'x-docker-expose-session-grpc-method': [GET_SECRET, HEALTH],
  };
  const asking = request({ socketPath, method: 'POST', path: '/session', headers, agent: false, signal }).end();
  asking.on('response', ({ statusCode }) => asking.emit('error', new Error(`Docker gave no session: ${statusCode}`)));
  const [, socket, head] = (await once(asking, 'upgrade')) as [unknown, Socket, Buffer];
  socket.on('error', () => {}).unshift(head);
  createServer()
    .on('stream', (stream: ServerHttp2Stream, { ':path': path }) => {
      answer(stream, path, secrets).catch(() => stream.destroy());
    })
    // Given the socket itself, the server would read past the bytes that came with the upgrade.
    .emit(
      'connection',
      Duplex.fromWeb(Duplex.toWeb(socket)).on('error', () => {}),
    );
  return { id, [Symbol.dispose]: () => void socket.destroy() };
}

async function answer(stream: ServerHttp2Stream, path: string | undefined, secrets: ReadonlyMap<string, string>) {
  const asked = await buffer(stream.on('error', () => {}).iterator({ destroyOnReturn: false }));
  const name = path === GET_SECRET && new Map(fieldsOf(asked.subarray(PREFIX_BYTES))).get(1)?.toString();
  const value = name ? secrets.get(name) : undefined;
  const message = path === HEALTH ? SERVING : value === undefined ? null : firstField(Buffer.from(value));
  const status = message ? STATUS.ok : name ? STATUS.notFound : STATUS.unimplemented;
  stream.respond({ ':status': 200, 'content-type': 'application/grpc' }, { waitForTrailers: true });
  stream.on('wantTrailers', () => stream.sendTrailers({ 'grpc-status': status }));
  const prefix = Buffer.alloc(PREFIX_BYTES);
  prefix.writeUInt32BE(message?.length ?? 0, 1);
  stream.end(message ? Buffer.concat([prefix, message]) : '');
}

const varint = (value: number): number[] => (value < 128 ? [value] : [(value % 128) + 128, ...varint(value >> 7)]);
const firstField = (bytes: Buffer): Buffer => Buffer.concat([Buffer.from([0x0a, ...varint(bytes.length)]), bytes]);
