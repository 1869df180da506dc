import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect, createServer, type IncomingHttpHeaders, type ServerHttp2Stream } from 'node:http2';
import type { AddressInfo } from 'node:net';
import { type TestContext, test } from 'node:test';
import { Peer } from '../http/peer.ts';
import { LIMITS } from '../limits.ts';
import { refuse } from '../proxy/own-answer.ts';
import type { ConnectionHost } from '../proxy/sides.ts';
import { ignore } from '../proxy/socket.ts';
import { ClientStream } from './client-stream.ts';

/** A request that has reached the router and is not answered yet. */
async function asked(t: TestContext, method: 'GET' | 'POST') {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const session = connect(`http://127.0.0.1:${(server.address() as AddressInfo).port}`).on('error', ignore);
  t.after(() => {
    session.destroy();
    server.close();
  });
  session.request({ ':method': method }).on('error', ignore).resume();
  const [stream, headers] = (await once(server, 'stream')) as [ServerHttp2Stream, IncomingHttpHeaders];
  const faulted = (error: unknown): void => assert.ifError(error);
  const host: ConnectionHost = { dispatch: ignore, isProxy: () => false, dateLine: () => '', faulted };
  const closed = Promise.withResolvers<ClientStream>();
  const client = new ClientStream(stream, host, { answering: ignore, closed: closed.resolve });
  client.begin(headers, [], new Peer('::1', 'https', 443, host, '2'));
  return { client, closed: closed.promise, setTimeout: t.mock.method(stream, 'setTimeout').mock };
}

for (const wasHeld of [false, true]) {
  test(`a stream that was ${wasHeld ? 'held' : 'never held'} closes after a response in one write`, async (t) => {
    const { client, closed } = await asked(t, 'GET');
    if (wasHeld) client.pause();
    refuse(client, 'route-without-member');
    assert.equal(await closed, client);
  });
}

test('a stream that outlives its response gets one timeout, which later sweeps do not put off', async (t) => {
  const { client, setTimeout } = await asked(t, 'POST');
  const timeouts = () => setTimeout.calls.map(({ arguments: [ms] }) => ms);
  client.sweep();
  assert.deepEqual(timeouts(), []);
  refuse(client, 'route-without-member');
  client.sweep();
  client.sweep();
  assert.deepEqual(timeouts(), [LIMITS.clientIdleMs]);
});
