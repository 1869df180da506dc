import assert from 'node:assert/strict';
import { once } from 'node:events';
import type { IncomingMessage, RequestListener } from 'node:http';
import { constants } from 'node:http2';
import { after, type TestContext, test } from 'node:test';
import { connect } from 'node:tls';
import type { RouteContract } from '@idunn/config';
import { contractOf, rejectBeforeEffect, startRawBackend } from '@idunn/router/testing';
import { pairIn } from './lib/certificates.ts';
import { askOn, sessionWith } from './lib/http2-client.ts';
import { eventually, rig, value } from './lib/rig.ts';

const router = await rig({ after });
const certificates = [pairIn(router.directory)];

let routes = 0;
async function served(t: TestContext, handler: RequestListener, more: Partial<RouteContract> = {}) {
  const contract = await contractOf({ name: `route-${++routes}`, tls: { certificates }, ...more });
  const backend = await startRawBackend('one', handler);
  await router.serve(contract, [backend.member]);
  const session = sessionWith(contract.listen.port);
  t.after(() => {
    session.destroy();
    return backend.close();
  });
  const atRest = () =>
    eventually('nothing is open, kept or faulted', async () => {
      const { members, keptBytes, faulted } = await router.counted(contract.name);
      return members[0]?.open === 0 && keptBytes === 0 && faulted === 0;
    });
  return { contract, backend, session, atRest };
}

test('a request reaches the service as HTTP/1.1, and its answer comes back with every field', async (t) => {
  const { session, atRest } = await served(t, ({ url, headers }, response) => {
    response.writeEarlyHints({ link: '</a.css>; rel=preload' });
    response.setHeader('Set-Cookie', ['a=1', 'b=2']).setHeader('X-Content-Type-Options', ['nosniff', 'nosniff']);
    response.write(JSON.stringify([url, headers.host, headers.cookie, headers['x-forwarded-proto'], headers.via]));
    response.addTrailers({ 'X-Sum': '7' });
    response.end();
  });
  const reply = await askOn(session, { ':path': '/a?b', ':authority': 'shop', cookie: ['c=3', 'd=4'] });
  assert.deepEqual(JSON.parse(reply.body), ['/a?b', 'shop', 'c=3; d=4', 'https', '2 idunn']);
  assert.deepEqual([reply.headers['set-cookie'], reply.trailers['x-sum']], [['a=1', 'b=2'], '7']);
  const [hints] = await once(session.request().resume(), 'headers');
  assert.equal(hints.link, '</a.css>; rel=preload');
  await atRest();
});

test('large bodies pass both ways on many streams at once, with a length and without', async (t) => {
  const { session, atRest } = await served(t, (request, response) => void request.pipe(response));
  await Promise.all(
    Array.from({ length: 8 }, async (_, at) => {
      const body = String(at).repeat(1_000_000);
      assert.ok((await askOn(session, at % 2 === 0 ? {} : { 'content-length': body.length }, body)).body === body);
    }),
  );
  await atRest();
});

test('answers without a body, and the router’s own, leave the session as it is', async (t) => {
  const { session, atRest } = await served(
    t,
    ({ url = '' }, response) => void response.writeHead(Number(url.slice(1)), { 'Content-Length': 2 }).end('ok'),
    { limits: { bodyBytes: 10 } },
  );
  const head = await askOn(session, { ':method': 'HEAD', ':path': '/200' });
  assert.deepEqual([head.headers['content-length'], head.body], ['2', '']);
  for (const status of [204, 304, 200]) assert.equal((await askOn(session, { ':path': `/${status}` })).status, status);
  assert.equal((await askOn(session, { 'content-length': 900_000 }, 'a'.repeat(900_000))).status, 413);
  assert.equal((await askOn(session, { cookie: 'c'.repeat(17_000) })).status, 431);
  assert.equal((await askOn(session, { ':method': 'HEAD', ':authority': 'one', host: 'other' })).status, 400);
  assert.equal((await askOn(session, { ':method': 'CONNECT', ':authority': 'x:1' }, '')).status, 501);
  await atRest();
});

test('an upload that breaks off is never whole at the service, however it does', async (t) => {
  const { contract, backend, atRest } = await served(t, (request) => void request.on('error', () => 0).resume());
  for (const how of ['reset', 'reset without an error', 'connection lost', 'too short'] as const) {
    const session = sessionWith(contract.listen.port);
    const length = how === 'too short' ? { 'content-length': 9 } : {};
    const stream = session.request({ ':method': 'POST', ...length }, { waitForTrailers: how !== 'too short' });
    stream.on('error', () => undefined).on('wantTrailers', () => undefined);
    stream.write('half');
    const [request] = (await once(backend.server, 'request')) as [IncomingMessage];
    if (how === 'reset') stream.close(constants.NGHTTP2_CANCEL);
    else if (how === 'reset without an error') stream.destroy();
    else if (how === 'too short') stream.end();
    else session.destroy();
    await new Promise((resolve) => request.once('close', resolve));
    assert.equal(request.complete, false, how);
    session.destroy();
  }
  await atRest();
});

test('an answer that breaks off resets its stream alone', async (t) => {
  const { session, atRest } = await served(t, ({ url }, response) => {
    if (url === '/') response.end('whole');
    else response.write('half', () => response.destroy());
  });
  await assert.rejects(askOn(session, { ':path': '/broken' }), /NGHTTP2_INTERNAL_ERROR/);
  assert.equal((await askOn(session)).body, 'whole');
  await atRest();
});

test('streams are held through a switch, and one that was rejected before effect goes once more', async (t) => {
  const { session, contract, atRest } = await served(t, (_request, response) => rejectBeforeEffect(response));
  const next = await router.backend('two', (_request, response, body) => response.end(body));
  const staged = value(await router.driver.stage('web', contract, [next.member]));
  const waiting = (count: number) =>
    eventually(`${count} wait`, async () => (await router.counted(contract.name)).heldNow === count);
  const rejected = askOn(session, {}, 'rejected');
  await waiting(1);
  value(await router.driver.hold(contract.name, 10_000));
  const held = askOn(session, {}, 'held');
  await waiting(2);
  value(await router.driver.publish(staged));
  assert.deepEqual([(await rejected).body, (await held).body], ['rejected', 'held']);
  await atRest();
});

test('a listener that goes away says so, and finishes the streams that it has', async (t) => {
  const { session, contract, backend } = await served(t, () => undefined);
  const reply = askOn(session);
  const [, response] = await once(backend.server, 'request');
  await Promise.all([once(session, 'goaway'), router.driver.remove(contract.name)]);
  response.end('late');
  assert.equal((await reply).body, 'late');
});

test('a client whose body is too large is told to stop sending it', async (t) => {
  const { session } = await served(t, () => undefined, { limits: { bodyBytes: 10 } });
  const stream = session.request({ ':method': 'POST' }).resume();
  stream.write('more than ten bytes, and no end');
  const [[headers]] = await Promise.all([once(stream, 'response'), once(stream, 'close')]);
  assert.deepEqual([headers[':status'], stream.rstCode], [413, constants.NGHTTP2_NO_ERROR]);
});

test('a route can keep to HTTP/1.1', async (t) => {
  const { contract } = await served(t, () => undefined, { tls: { certificates, http2: false } });
  const socket = connect({ ...contract.listen, rejectUnauthorized: false, ALPNProtocols: ['h2', 'http/1.1'] });
  await once(socket, 'secureConnect');
  assert.equal(socket.alpnProtocol, 'http/1.1');
  socket.destroy();
});

test('a client that has to greet twice to agree on a key still gets HTTP/2', async (t) => {
  const { contract } = await served(t, () => undefined);
  const greeting = { servername: 'a.example.org', ecdhCurve: 'ffdhe8192:P-256', ALPNProtocols: ['h2'] };
  const socket = connect({ ...contract.listen, ...greeting, rejectUnauthorized: false });
  await once(socket, 'secureConnect');
  assert.equal(socket.alpnProtocol, 'h2');
  socket.destroy();
});
