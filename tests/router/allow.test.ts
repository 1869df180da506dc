import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect } from 'node:net';
import { after, test } from 'node:test';
import { mustSee } from '@idunn/authority/testing';
import { loginDigest, loginHash } from '@idunn/router';
import { ask, contractOf, freePort } from '@idunn/router/testing';
import { machine, service } from './lib/region.ts';
import { rig } from './lib/rig.ts';
import { startStreamBackend } from './lib/tcp-backend.ts';

const router = await rig({ after });
const from = (address: string) => ({ headers: { 'x-forwarded-for': address } });

test('only listed clients and Idunn’s own check get through, judged behind trusted proxies only', async () => {
  const backend = await router.backend('one');
  const contract = await contractOf({ name: 'office', allow: ['192.0.2.0/24', '2001:db8::/32'] });
  const status = async (address: string) => (await ask(contract.listen.port, from(address))).status;
  await router.serve(contract, [backend.member], 'office');
  for (const address of ['192.0.2.7', '::ffff:192.0.2.7', '[2001:db8::1]:443', '198.51.100.1, 192.0.2.7'])
    assert.equal(await status(address), 200, address);
  for (const address of ['198.51.100.1', '192.0.2.7, 198.51.100.1', '::1', 'unknown', '192.0.2.7.example.org', ''])
    assert.equal(await status(address), 403, address);
  assert.equal(backend.seen.length, 4);
  assert.match((await ask(contract.listen.port)).body, /request-address-forbidden/);
  assert.equal(mustSee(await router.driver.observe('office', '/')).status, 200);
  assert.equal((await router.counted('office')).failed, 0);

  await router.serve({ ...contract, trustedProxies: [] }, [backend.member], 'office');
  assert.equal(await status('192.0.2.7'), 403);
  await router.serve({ ...contract, trustedProxies: [], allow: ['127.0.0.1'] }, [backend.member], 'office');
  assert.equal(await status('198.51.100.1'), 200);
});

test('a TCP route resets other clients, and Idunn’s own check gets through', async (t) => {
  const backend = await startStreamBackend(t, 'stream', (socket) => socket.end('hello'));
  const contract = await contractOf({ name: 'stream', protocol: 'tcp', allow: ['127.0.0.2'] });
  await router.serve(contract, [backend.member], 'stream');
  const greeting = async (localAddress: string): Promise<string> => {
    const socket = connect({ ...contract.listen, localAddress });
    return String(await once(socket, 'data').finally(() => socket.destroy()));
  };
  assert.equal(await greeting('127.0.0.2'), 'hello');
  const checked = router.driver.observe('stream', null);
  await assert.rejects(greeting('127.0.0.3'), /ECONNRESET/);
  assert.equal(mustSee(await checked).incarnation, backend.member.incarnation);
});

test('each router of a region judges the visitor, not the router before it', async (t) => {
  const machines = await Promise.all([machine(t, 'home'), machine(t, 'edge')]);
  const web = await service(machines, (await machines[0].backend('one')).member, { allow: ['192.0.2.7'] });
  for (const on of machines) {
    assert.equal((await ask(web.port(on), from('192.0.2.7'))).status, 200);
    assert.equal((await ask(web.port(on), from('192.0.2.8'))).status, 403);
  }
});

test('no spelling of a protected prefix reaches the same container through an open website', async () => {
  const { member, seen } = await router.backend('app');
  const internal = { host: '127.0.0.1', port: await freePort() };
  const first = await contractOf({ name: 'app', internal });
  const address = { listen: first.listen, names: [], tls: null, redirect: null };
  const password = { user: 'guest', hash: await loginHash(loginDigest('guest:secret'), 'salt') };
  const websites = [
    { ...address, name: 'admin', prefixes: ['/admin'], password },
    { ...address, name: 'metrics', prefixes: ['/metrics'], allow: ['192.0.2.7'] },
  ];
  const backends = { admin: member.backend, metrics: member.backend };
  await router.serve({ ...first, websites }, [{ ...member, websites: backends }], 'app');
  const status = async (path: string, headers = {}) => (await ask(first.listen.port, { path, headers })).status;

  const spellings =
    '//admin /x/../admin /./admin /%61dmin /%2561dmin /admin%2fx /admin;x ' +
    '/ADMIN /Admin/x /%41dmin /admin. /admin%20 /admin%00 /METRICS?x';
  for (const path of spellings.split(' ')) assert.equal(await status(path), 400, path);
  for (const path of ['/admin', '/admin/x', '/admin?x']) assert.equal(await status(path), 401, path);
  assert.equal(await status('/metrics'), 403);
  assert.equal((await ask(internal.port, { path: '/admin' })).status, 401);
  assert.equal(seen.length, 0);

  const login = { authorization: `Basic ${btoa('guest:secret')}` };
  for (const path of ['/', '/administrator', '/admin.css', '/x/admin'])
    assert.equal(await status(path, login), 200, path);
  assert.equal(seen.at(-1)?.headers.authorization, login.authorization, 'an open website keeps its own logins');
  assert.equal(await status('/admin', login), 200);
  assert.equal(seen.at(-1)?.headers.authorization, undefined);
  for (const website of ['admin', 'metrics'])
    assert.equal(mustSee(await router.driver.observe('app', '/up', undefined, website)).status, 200);
});
