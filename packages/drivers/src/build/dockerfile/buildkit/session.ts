// BuildKit takes files and secrets from a session: a connection that its client opens, and then serves gRPC on.
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { request } from 'node:http';
import { createServer, type IncomingHttpHeaders, type ServerHttp2Stream } from 'node:http2';
import type { Socket } from 'node:net';
import { Duplex } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { messageOf, type Outcome, refusal, refused } from '@idunn/kernel';
import type { AddEntry } from '@idunn/release/tar';
import type { BuildOrder } from '../builder.ts';
import { addContext } from '../context.ts';
import { type Built, engineBuild } from '../engine-build.ts';
import { sendFiles } from './send-files.ts';
import { encode, fieldsOf, framed, unframed } from './wire.ts';

const COPY_FILES = '/moby.filesync.v1.FileSync/DiffCopy';
const GET_SECRET = '/moby.buildkit.secrets.v1.Secrets/GetSecret';
const HEALTH = '/grpc.health.v1.Health/Check';
const METHODS = [COPY_FILES, GET_SECRET, HEALTH];
const STATUS = { ok: '0', unknown: '2', unimplemented: '12' } as const;
const SERVING = 1;
/** The maximum number of HTTP/2 headers. It is high, because a transfer has one for each path that is copied. */
const HEADER_LIMIT = 4_096;

/** Builds with Docker's BuildKit through the API, for a machine that lacks Docker's CLI plugins. */
export async function buildInSession(
  socket: string,
  order: BuildOrder,
  signal: AbortSignal,
  write: (text: string) => void,
): Promise<Outcome<Built>> {
  const opened = await openSession(socket, order, signal).catch(messageOf);
  if (typeof opened === 'string') {
    return refused(refusal('container-engine-refused', `Docker opened no session for BuildKit: ${opened}.`));
  }
  using session = opened;
  const query = {
    version: '2',
    remote: 'client-session',
    session: session.id,
    dockerfile: 'Dockerfile',
    t: order.name,
    networkmode: order.network,
    buildargs: JSON.stringify(order.args),
  };
  return await engineBuild(socket, null, query, signal, write);
}

async function openSession(socketPath: string, order: BuildOrder, signal: AbortSignal) {
  const id = randomUUID();
  const headers = {
    connection: 'Upgrade',
    upgrade: 'h2c',
    'x-docker-expose-session-uuid': id,
    // BuildKit keeps the last context under this key, and requests only the files that differ.
    'x-docker-expose-session-sharedkey': order.name,
    'x-docker-expose-session-grpc-method': METHODS,
  };
  const asking = request({ socketPath, method: 'POST', path: '/session', headers, agent: false, signal }).end();
  asking.on('response', ({ statusCode }) => asking.emit('error', new Error(`status ${statusCode}`)));
  const [, socket, head] = (await once(asking, 'upgrade')) as [unknown, Socket, Buffer];
  socket.on('error', () => {}).unshift(head);
  createServer({ maxHeaderListPairs: HEADER_LIMIT })
    .on('stream', (stream: ServerHttp2Stream, call) => {
      stream.on('error', () => {});
      answer(stream, call, order).catch(() => stream.destroy());
    })
    // Wrap the socket. With the raw socket, the server would miss the bytes that came with the upgrade.
    .emit(
      'connection',
      Duplex.fromWeb(Duplex.toWeb(socket)).on('error', () => {}),
    );
  return { id, [Symbol.dispose]: () => void socket.destroy() };
}

async function answer(stream: ServerHttp2Stream, call: IncomingHttpHeaders, order: BuildOrder): Promise<void> {
  const requests = unframed(stream.iterator({ destroyOnReturn: false }));
  const isKnown = METHODS.includes(call[':path'] ?? '');
  let trailers: Record<string, string> = { 'grpc-status': isKnown ? STATUS.ok : STATUS.unimplemented };
  stream.respond({ ':status': 200, 'content-type': 'application/grpc' }, { waitForTrailers: true });
  stream.on('wantTrailers', () => stream.sendTrailers(trailers));
  await pipeline(async function* () {
    try {
      for await (const message of responses(call, requests, order)) yield framed(message);
    } catch (error) {
      trailers = { 'grpc-status': STATUS.unknown, 'grpc-message': encodeURIComponent(messageOf(error)) };
    }
  }, stream);
}

async function* responses(
  call: IncomingHttpHeaders,
  requests: AsyncIterable<Buffer>,
  order: BuildOrder,
): AsyncGenerator<Buffer> {
  if (call[':path'] === COPY_FILES) return yield* sendFiles((add) => addRequested(add, call, order), requests);
  for await (const message of requests) {
    if (call[':path'] === HEALTH) yield encode({ 1: SERVING });
    if (call[':path'] !== GET_SECRET) return;
    // The rewritten Dockerfile mounts only secrets that exist.
    yield encode({ 1: order.secrets.get(String(new Map(fieldsOf(message)).get(1))) ?? '' });
  }
}

async function addRequested(add: AddEntry, call: IncomingHttpHeaders, order: BuildOrder): Promise<void> {
  if (call['dir-name'] === 'dockerfile') {
    await add({ name: 'Dockerfile' }, order.dockerfile);
    return add({ name: 'Dockerfile.dockerignore' }, '# The client leaves out the ignored files.\n');
  }
  // An older BuildKit still requests the context's `.dockerignore` in a separate transfer. Send only that file then.
  const isForRules = call['followpaths'] === '.dockerignore';
  return addContext(add, order, (name) => isForRules && name !== '.dockerignore');
}
