import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { get, type IncomingMessage, type ServerResponse } from 'node:http';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { createGunzip, gunzipSync } from 'node:zlib';
import { routeFiles } from '@idunn/drivers';
import { ask, contractOf } from '@idunn/router/testing';
import { pairIn } from './lib/certificates.ts';
import { askOn, sessionWith } from './lib/http2-client.ts';
import { rig, value } from './lib/rig.ts';

const router = await rig({ after });
const files = routeFiles({ stateFile: router.stateFile, logFile: join(router.directory, 'log', 'router.log') });
const GZIP = { 'accept-encoding': 'gzip, deflate, br' };
const TEXT = randomBytes(500_000).toString('hex');

async function compress(target: string): Promise<void> {
  value(await files.write(target, { schema: 'idunn.route-settings/v1', compress: true }));
  value(await router.driver.reloadSettings(target));
}

const pages = await router.backend('pages', (request, response) => {
  if (request.headers['if-none-match'] === '"v1"') response.writeHead(304, { etag: '"v1"' }).end();
  else response.writeHead(200, { etag: '"v1"', 'content-type': 'text/html', 'content-length': TEXT.length }).end(TEXT);
});

test('a route compresses only with the setting, and its clients can still revalidate', async () => {
  const contract = await contractOf({ name: 'plain' });
  const { port } = contract.listen;
  await router.serve(contract, [pages.member], 'plain');
  const before = await ask(port, { headers: GZIP });
  assert.deepEqual([before.body === TEXT, before.headers.vary], [true, undefined]);
  await compress('plain');
  const answer = await fetch(`http://127.0.0.1:${port}`);
  assert.deepEqual([answer.headers.get('content-encoding'), (await answer.text()) === TEXT], ['gzip', true]);
  const etag = answer.headers.get('etag') ?? '';
  const again = await ask(port, { headers: { ...GZIP, 'if-none-match': etag } });
  assert.deepEqual([again.status, again.headers.etag], [304, etag]);
});

test('HTTP/2 gets a compressed body, and for HEAD the same fields without one', async (t) => {
  const contract = await contractOf({ name: 'two', tls: { certificates: [pairIn(router.directory)] } });
  await router.serve(contract, [pages.member], 'two');
  await compress('two');
  const session = sessionWith(contract.listen.port);
  t.after(() => session.destroy());
  const { headers, body: none } = await askOn(session, { ...GZIP, ':method': 'HEAD' });
  assert.deepEqual([headers['content-encoding'], headers['content-length'], none], ['gzip', undefined, '']);
  const { body } = await askOn(session, GZIP);
  assert.ok(body.length < TEXT.length && gunzipSync(Buffer.from(body, 'latin1')).toString() === TEXT);
});

test('each piece of a streamed answer arrives before the next is written, and a break is passed on', async () => {
  const open = Promise.withResolvers<ServerResponse>();
  const backend = await router.backend('stream', (_, response) => {
    response.writeHead(200, { 'content-type': 'application/x-ndjson' }).flushHeaders();
    open.resolve(response);
  });
  const contract = await contractOf({ name: 'stream' });
  await router.serve(contract, [backend.member], 'stream');
  await compress('stream');
  const answer = await new Promise<IncomingMessage>((resolve) => get({ ...contract.listen, headers: GZIP }, resolve));
  const [response, plain] = [await open.promise, answer.pipe(createGunzip())];
  for (const line of ['{"step":1}\n', '{"step":2}\n']) {
    response.write(line);
    assert.equal(String(await once(plain, 'data')), line);
  }
  response.destroy();
  await assert.rejects(once(answer, 'end'), { code: 'ECONNRESET' });
});
