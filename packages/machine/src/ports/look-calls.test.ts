import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, type IncomingMessage, request } from 'node:http';
import { type AddressInfo, connect } from 'node:net';
import { pipeline } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { type TestContext, test } from 'node:test';
import type { LookOrders, LookPort, ServingCopy } from '@idunn/host';
import { ok } from '@idunn/kernel';
import { remoteLooks, serveLooks } from './look-calls.ts';
import { CHUNK_BYTES, remoteStreams, serveStreams } from './streams.ts';

/** A look on an agent whose copy echoes each request's body. */
async function lookOnAgent(t: TestContext) {
  const app = createServer((asked, answer) => pipeline(asked, answer, () => {})).listen(0, '127.0.0.1');
  t.after(() => app.close());
  await once(app, 'listening');
  const copyEnded = Promise.withResolvers<void>();
  const port: LookPort = {
    async run(_orders, signal, { ready }) {
      const address = { host: '127.0.0.1', port: (app.address() as AddressInfo).port };
      await Promise.resolve();
      ready({ warnings: ['no worker'], connect: async (website) => (website === undefined ? connect(address) : null) });
      await once(signal, 'abort');
      copyEnded.resolve();
      return ok(null);
    },
  };
  const streams = serveStreams({ bootId: 'boot', monotonicMs: () => 0, wallMs: () => 0 });
  streams.reset(true);
  const remote = remoteLooks(serveLooks(port, streams), remoteStreams(streams.calls, 'raven'));
  const [over, ready] = [new AbortController(), Promise.withResolvers<ServingCopy>()];
  const running = remote.run({} as LookOrders, over.signal, { progress: () => {}, ready: ready.resolve });
  return { copy: await ready.promise, over, running, streams, copyEnded: copyEnded.promise };
}

test('a request and its response pass whole, and the daemon ends the copy', async (t) => {
  const { copy, over, running, copyEnded } = await lookOnAgent(t);
  assert.deepEqual([copy.warnings, await copy.connect('other')], [['no worker'], null]);
  const socket = (await copy.connect()) ?? assert.fail('no connection');
  const body = Buffer.alloc(5 * CHUNK_BYTES, 'look');
  const asked = request({ createConnection: () => socket, method: 'POST' }).end(body);
  const [response] = (await once(asked, 'response')) as [IncomingMessage];
  assert.deepEqual(await buffer(response), body);
  over.abort();
  assert.equal((await running).ok, true);
  await copyEnded;
});

test('the copy ends when the agent loses its connection', async (t) => {
  const { running, streams, copyEnded } = await lookOnAgent(t);
  streams.reset(false);
  await assert.rejects(running, /raven/);
  await copyEnded;
});
