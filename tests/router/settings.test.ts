import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, test } from 'node:test';
import type { RouteContract } from '@idunn/config';
import { type RouteSettings, routeFiles } from '@idunn/drivers';
import { parseAccessLine } from '@idunn/router';
import { ask, type BackendHandler, contractOf, wire } from '@idunn/router/testing';
import { eventually, rig, value } from './lib/rig.ts';

const router = await rig({ after });
const files = routeFiles({ stateFile: router.stateFile, logFile: join(router.directory, 'log', 'router.log') });
const base64 = (text: string): string => Buffer.from(text).toString('base64');

async function served(target: string, more: Partial<RouteContract>, handler?: BackendHandler) {
  const contract = await contractOf({ name: target, ...more });
  const backend = await router.backend('one', handler);
  await router.serve(contract, [backend.member], target);
  return {
    contract,
    port: contract.listen.port,
    set: async (settings: Omit<RouteSettings, 'schema'>): Promise<void> => {
      value(await files.write(target, { schema: 'idunn.route-settings/v1', ...settings }));
      value(await router.driver.reloadSettings(target));
    },
    /** Without time and duration. */
    logged: async (count: number): Promise<string[]> => {
      const read = async (): Promise<string[]> =>
        (await readFile(files.accessFiles(target)[0], 'utf8').catch(() => '')).split('\n').slice(0, -1);
      await eventually(`${count} requests are logged`, async () => (await read()).length >= count);
      const lines = await read();
      assert.ok(lines.every((line) => parseAccessLine(line) !== null));
      return lines.map((line) => line.split('\t').slice(1, -1).join(' '));
    },
  };
}

test('maintenance answers visitors with 503, lets a deployment see its member, and fails no request', async () => {
  const { port, set } = await served('closed', {});
  const maintenance = { since: 'now', actor: 'ada' };
  await set({ maintenance });
  const plain = await ask(port, { method: 'POST', body: 'x' });
  assert.deepEqual([plain.status, plain.headers['retry-after']], [503, '60']);
  assert.match(plain.body, /<h1>Down for maintenance/);
  assert.match((await ask(port, { headers: { Accept: 'application/json' } })).body, /"route-in-maintenance"/);
  assert.equal((await ask(port, { headers: { 'Idunn-Observe': 'a'.repeat(40) } })).status, 503);
  const observed = await router.driver.observe('closed', '/', undefined);
  assert.equal(observed.kind === 'seen' && observed.value.status, 200);
  await set({ maintenance, pages: { 503: base64('busy') } });
  assert.equal((await ask(port, {})).body, 'busy');
  await set({ maintenance, pages: { 503: base64('busy'), maintenance: base64('närmast') } });
  assert.equal((await ask(port, {})).body, 'närmast');
  await set({});
  assert.equal((await ask(port, {})).status, 200);
  assert.equal((await router.counted('closed')).failed, 0);
});

test('a page stands for the router’s own answer, never for the service’s', async () => {
  const { port, set, contract } = await served('paged', { limits: { firstByteMs: 1_000 } }, ({ url }, response) => {
    if (url === '/lost') response.destroy();
    else if (url === '/own') response.writeHead(502).end('its own');
  });
  await set({ pages: { 502: base64('two'), 503: base64('three'), 504: base64('four') } });
  const told = async (path: string): Promise<string> => {
    const { status, body } = await ask(port, { path, method: 'POST', body: 'x' });
    return `${status} ${body}`;
  };
  assert.deepEqual(
    [await told('/lost'), await told('/own'), await told('/never')],
    ['502 two', '502 its own', '504 four'],
  );
  await router.serve(contract, [], 'paged');
  assert.equal(await told('/'), '503 three');
});

test('the access log has each request once, with its prefix and without its query', async () => {
  const arrived = Promise.withResolvers<void>();
  const more = { names: ['a.test'], prefixes: ['/api'], stripPrefix: true } as const;
  const { port, set, logged } = await served('logged', more, ({ url }, response) => {
    if (url === '/never') arrived.resolve();
    else response.end('hello');
  });
  const headers = { Host: 'a.test' };
  await set({ accessLog: false });
  await ask(port, { path: '/api/off', headers });
  await set({});
  await ask(port, { path: '/api/x?token=hunter2', headers });
  await ask(port, { path: '/api/y;session=1', method: 'HEAD', headers: { ...headers, 'X-Forwarded-For': '10.1.2.3' } });
  await ask(port, { path: '/api/z', headers: { ...headers, 'X-Forwarded-For': 'a\tb' } });
  const leaving = await wire(port);
  leaving.write('GET /api/never HTTP/1.1\r\nHost: a.test\r\n\r\n');
  await arrived.promise;
  leaving.socket.resetAndDestroy();
  assert.deepEqual(await logged(4), [
    '127.0.0.1 GET a.test /api/x 200 5',
    '10.1.2.3 HEAD a.test /api/y 200 0',
    'a?b GET a.test /api/z 200 5',
    '127.0.0.1 GET a.test /api/never 499 0',
  ]);
});
