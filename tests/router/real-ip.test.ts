import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, test } from 'node:test';
import type { RouteContract } from '@idunn/config';
import { routeFiles } from '@idunn/drivers';
import { ask, contractOf } from '@idunn/router/testing';
import { pairIn } from './lib/certificates.ts';
import { askOn, sessionWith } from './lib/http2-client.ts';
import { rig, value } from './lib/rig.ts';

const router = await rig({ after });
const files = routeFiles({ stateFile: router.stateFile, logFile: join(router.directory, 'log', 'router.log') });
const CLAIMS = { 'x-real-ip': '192.0.2.1', x_real_ip: '192.0.2.2', 'x-forwarded-for': '192.0.2.3, 192.0.2.4' };

const app = await router.backend('app', ({ headers }, response) => {
  response.end([headers['x-real-ip'], headers['x_real_ip'], headers.upgrade].filter(Boolean).join(' '));
});

async function serve(more: Partial<RouteContract> & { name: string }, isSet = true): Promise<number> {
  const contract = await contractOf(more);
  await router.serve(contract, [app.member], more.name);
  value(await files.write(more.name, { schema: 'idunn.route-settings/v1', ...(isSet && { realIp: true }) }));
  value(await router.driver.reloadSettings(more.name));
  return contract.listen.port;
}

test('without the setting, the header passes as it came', async () => {
  const port = await serve({ name: 'older' }, false);
  assert.deepEqual([(await ask(port)).body, (await ask(port, { headers: CLAIMS })).body], ['', '192.0.2.1 192.0.2.2']);
});

test('the app gets the visitor’s address and never a claim, by any protocol', async (t) => {
  const port = await serve({ name: 'plain', trustedProxies: [] });
  for (const headers of [{}, CLAIMS]) assert.equal((await ask(port, { headers })).body, '127.0.0.1');
  const upgrade = { ...CLAIMS, connection: 'upgrade, x-real-ip', upgrade: 'websocket' };
  assert.equal((await ask(port, { headers: upgrade })).body, '127.0.0.1 websocket');

  const tls = { certificates: [pairIn(router.directory)] };
  const session = sessionWith(await serve({ name: 'two', trustedProxies: [], tls }));
  t.after(() => session.destroy());
  assert.equal((await askOn(session, CLAIMS)).body, '127.0.0.1');
});

test('behind a trusted proxy, the app gets the address that the proxy saw', async () => {
  const port = await serve({ name: 'behind' });
  assert.equal((await ask(port, { headers: CLAIMS })).body, '192.0.2.4');
  assert.equal((await ask(port, { headers: { 'x-real-ip': '192.0.2.1' } })).body, '127.0.0.1');
});
