import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { loginDigest, loginHash } from '@idunn/router';
import { ask, contractOf } from '@idunn/router/testing';
import { pairIn } from './lib/certificates.ts';
import { askOn, sessionWith } from './lib/http2-client.ts';
import { machine, service } from './lib/region.ts';
import { rig } from './lib/rig.ts';

const router = await rig({ after });
const stored = async (text: string) => ({ user: 'guest', hash: await loginHash(loginDigest(`guest:${text}`), 'salt') });
const login = (text: string) => ({ authorization: `Basic ${Buffer.from(`guest:${text}`).toString('base64')}` });
const [password, right] = [await stored('sésame: ouvre'), login('sésame: ouvre')];

test('only the right login and Idunn’s own check reach the service, which does not see the login', async () => {
  const backend = await router.backend('one', (_, response, body) => response.end(body));
  const contract = await contractOf({ name: 'closed', password });
  const { port } = contract.listen;
  await router.serve(contract, [backend.member], 'closed');
  const upgrade = { connection: 'Upgrade', upgrade: 'websocket' };
  for (const headers of [{}, login('wrong'), upgrade, { 'idunn-observe': 'a'.repeat(40) }]) {
    const answer = await ask(port, { headers });
    assert.match(`${answer.status} ${answer.headers['www-authenticate']}`, /^401 Basic /);
  }
  assert.equal(backend.seen.length, 0);
  const body = 'b'.repeat(200_000);
  const first = await Promise.all(
    Array.from({ length: 30 }, () => ask(port, { method: 'POST', headers: right, body })),
  );
  assert.ok(first.every((answer) => answer.body === body));
  await ask(port, { headers: { ...upgrade, ...right } });
  assert.equal(backend.seen.at(-1)?.headers.upgrade, 'websocket');
  assert.ok(backend.seen.every(({ headers }) => headers.authorization === undefined));
  assert.equal((await ask(port, { headers: login('wrong') })).status, 401);
  const observed = await router.driver.observe('closed', '/', undefined);
  assert.equal(observed.kind === 'seen' && observed.value.status, 200);

  await router.serve({ ...contract, password: await stored('another') }, [backend.member], 'closed');
  assert.equal((await ask(port, { headers: right })).status, 401);
  assert.equal((await ask(port, { headers: login('another') })).status, 200);
});

test('each router of a region asks for it, over HTTP/2 too', async (t) => {
  const machines = await Promise.all([machine(t, 'home'), machine(t, 'edge')]);
  const [home, edge] = machines;
  const backend = await home.backend('one', (_, response, body) => response.end(body));
  const web = await service(machines, backend.member, { password, tls: { certificates: [pairIn(home.directory)] } });
  for (const on of [edge, home]) {
    const session = sessionWith(web.port(on));
    t.after(() => session.destroy());
    assert.equal((await askOn(session, right, 'a body')).body, 'a body');
    assert.equal((await askOn(session)).status, 401);
  }
  assert.ok(backend.seen.every(({ headers }) => headers.authorization === undefined));
});

test('a redirect keeps the port, the prefix and the query, and needs no password', async () => {
  const names = { names: ['a.test', 'www.a.test'], nameRedirects: { 'www.a.test': 'a.test' } };
  const contract = await contractOf({ name: 'twin', ...names, password, prefixes: ['/api'], stripPrefix: true });
  await router.serve(contract, [(await router.backend('two')).member], 'twin');
  const { status, headers } = await ask(contract.listen.port, {
    path: '/api/x?y',
    headers: { host: 'WWW.a.test.:81' },
  });
  assert.deepEqual([status, headers.location], [308, '//a.test:81/api/x?y']);
});

test('the guesses of one client leave room for the first login of another', async () => {
  const contract = await contractOf({ name: 'guessed', password });
  await router.serve(contract, [(await router.backend('three')).member], 'guessed');
  const from = async (address: string, headers: object): Promise<number> =>
    (await ask(contract.listen.port, { headers: { ...headers, 'x-forwarded-for': address } })).status;
  const guesses = Array.from({ length: 200 }, (_, at) => from(`2001:db8::${at}`, login(`wrong ${at}`)));
  assert.equal(await from('192.0.2.1', right), 200);
  assert.deepEqual(new Set(await Promise.all(guesses)), new Set([401, 429]));
});

test('the port for links asks for the password too', async () => {
  const { listen: internal } = await contractOf({});
  const contract = await contractOf({ name: 'linked', names: ['a.test'], password, internal });
  await router.serve(contract, [(await router.backend('four')).member], 'linked');
  assert.equal((await ask(internal.port)).status, 401);
  assert.equal((await ask(internal.port, { headers: right })).status, 200);
});
