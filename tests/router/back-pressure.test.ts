import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type ClientRequest, request as plainRequest } from 'node:http';
import { request as tlsRequest } from 'node:https';
import type { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { after, test } from 'node:test';
import { contractOf, startRawBackend } from '@idunn/router/testing';
import { pairIn } from './lib/certificates.ts';
import { sessionWith } from './lib/http2-client.ts';
import { rig } from './lib/rig.ts';

const router = await rig({ after });

/** More than the buffers of the kernel and the windows of HTTP/2 take. */
const STALLED_BYTES = 12_000_000;
const CHUNK_BYTES = 9_000;

const bodyOf = (client: string, bytes: number): Buffer => Buffer.alloc(bytes, `<${client}>`);

/** `/CLIENT/BYTES/FRAMING` answers with that client's own bytes. */
const backend = await startRawBackend('one', ({ url = '' }, response) => {
  const [, client = '', bytes, framing] = url.split('/');
  const body = bodyOf(client, Number(bytes));
  if (framing === 'length') return void response.end(body);
  for (let at = 0; at < body.length; at += CHUNK_BYTES) response.write(body.subarray(at, at + CHUNK_BYTES));
  response.end();
});
after(() => backend.close());

const plain = await contractOf({ name: 'plain' });
const secure = await contractOf({ name: 'secure', tls: { certificates: [pairIn(router.directory)] } });
for (const contract of [plain, secure]) await router.serve(contract, [backend.member]);
const session = sessionWith(secure.listen.port);
after(() => session.destroy());

const host = '127.0.0.1';
const answerTo = async (request: ClientRequest): Promise<Readable> =>
  (await once(request.end(), 'response'))[0] as Readable;

/** Each resolves with a body of which nothing is read yet. */
const CLIENTS: Readonly<Record<string, (path: string) => Promise<Readable>>> = {
  'HTTP/1.1': (path) => answerTo(plainRequest({ host, port: plain.listen.port, path })),
  TLS: (path) => answerTo(tlsRequest({ host, port: secure.listen.port, path, rejectUnauthorized: false })),
  'HTTP/2': async (path) => {
    const stream = session.request({ ':path': path });
    await once(stream, 'response');
    return stream;
  },
};

for (const [protocol, ask] of Object.entries(CLIENTS)) {
  test(`over ${protocol}, a client that stalls gets only its own bytes while others come and go`, async () => {
    const framings = ['length', 'chunks'];
    const stalled = await Promise.all(framings.map((framing) => ask(`/${framing}/${STALLED_BYTES}/${framing}`)));
    const visit = async (at: number): Promise<void> => {
      for (let bytes = 5_000 + at; bytes < 400_000; bytes *= 2) {
        const answer = await ask(`/visitor-${at}/${bytes}/${framings[at % 2]}`);
        if (at < 2) answer.on('error', () => undefined).destroy();
        else assert.ok((await buffer(answer)).equals(bodyOf(`visitor-${at}`, bytes)));
      }
    };
    const visitors = () => Promise.all(Array.from({ length: 6 }, (_, at) => visit(at)));
    await visitors();
    const [bodies] = await Promise.all([Promise.all(stalled.map((answer) => buffer(answer))), visitors()]);
    for (const [at, framing] of framings.entries()) assert.ok(bodies[at]?.equals(bodyOf(framing, STALLED_BYTES)));
    for (const { name } of [plain, secure]) assert.equal((await router.counted(name)).faulted, 0);
  });
}
