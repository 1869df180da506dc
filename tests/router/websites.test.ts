import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import type { ServerResponse } from 'node:http';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { connect } from 'node:tls';
import type { RouteMember } from '@idunn/authority';
import { mustSee } from '@idunn/authority/testing';
import { FIRST_WEBSITE, type RouteContract, type RouteWebsite } from '@idunn/config';
import { routeFiles } from '@idunn/drivers';
import { parseAccessLine } from '@idunn/router';
import { ask, contractOf, freePort, wire } from '@idunn/router/testing';
import { FOR_B, pairIn } from './lib/certificates.ts';
import { askOn, sessionWith } from './lib/http2-client.ts';
import { eventually, gone, rig, value } from './lib/rig.ts';
import { orderFor } from './lib/share.ts';

const router = await rig({ after });
const { driver } = router;
const files = routeFiles({ stateFile: router.stateFile, logFile: join(router.directory, 'log', 'router.log') });
/** The responses to `/slow`, which the tests end. */
const slow: ServerResponse[] = [];

const backend = async (name: string): Promise<RouteMember> => {
  const started = await router.backend(name, ({ url }, response) => {
    if (url === '/slow') slow.push(response);
    else response.end(`${name} ${url}`);
  });
  return started.member;
};

/** A member with a frontend and an API. */
async function version(name: string): Promise<RouteMember> {
  return { ...(await backend(`front-${name}`)), websites: { api: (await backend(`api-${name}`)).backend } };
}

async function onlyApi(name: string): Promise<RouteMember> {
  const member = await backend(`api-${name}`);
  return { ...member, websites: { api: member.backend }, skipsFirstWebsite: true };
}

/** A route whose website `api` has the prefix /api, unless `api` says otherwise. */
async function shop(name: string, more: Partial<RouteContract> = {}, api: Partial<RouteWebsite> = {}) {
  const first = await contractOf({ name, holdMs: 30_000, ...more });
  const address = { listen: first.listen, names: first.names, tls: first.tls, redirect: null };
  const contract = {
    ...first,
    websites: [{ name: 'api', ...address, prefixes: ['/api'], stripPrefix: true as const, ...api }],
  };
  return {
    contract,
    port: first.listen.port,
    serve: (...members: RouteMember[]) => router.serve(contract, members, name),
    body: async (path: string, headers = {}) => (await ask(first.listen.port, { path, headers })).body,
    held: (count: number) => eventually('they wait', async () => (await router.counted(name)).heldNow === count),
  };
}

async function slowRequest(send: () => Promise<string>): Promise<() => Promise<string>> {
  const answer = send();
  await eventually('it has arrived', () => slow.length === 1);
  const response = slow.pop();
  return () => (response?.end('late'), answer);
}

test('each website leads to its own backend, and one publication switches them all', async () => {
  const { contract, serve, body, held } = await shop('switch');
  const [one, two] = [await version('1'), await version('2')];
  await serve(one);
  assert.deepEqual([await body('/x'), await body('/api/x')], ['front-1 /x', 'api-1 /x']);
  assert.deepEqual(mustSee(await driver.read('switch')).members, [one]);

  const finish = await slowRequest(() => body('/api/slow'));
  const staged = value(await driver.stage('switch', contract, [two]));
  value(await driver.hold('switch', 30_000));
  const waiting = Promise.all([body('/'), body('/api')]);
  await held(2);
  value(await driver.publish(staged));
  assert.deepEqual(await waiting, ['front-2 /', 'api-2 /']);

  const isDrained = (event: (typeof router.events)[number]) => event.kind === 'drained' && event.route === 'switch';
  assert.equal(mustSee(await driver.open('switch', one.incarnation)), 1);
  assert.deepEqual((await router.counted('switch')).leaving, [{ incarnation: one.incarnation, open: 1 }]);
  assert.equal(router.events.filter(isDrained).length, 0, 'its API still has a request');
  assert.equal(await finish(), 'late');
  await router.event(isDrained);
});

test('each website has its own address, certificate and redirect', async (t) => {
  const [listen, redirect] = [await freePort(), await freePort()].map((port) => ({ host: '127.0.0.1', port }));
  assert.ok(listen && redirect);
  const b = { certificate: join(router.directory, 'b.pem'), key: join(router.directory, 'b.key') };
  await writeFile(b.certificate, FOR_B.certificate);
  await writeFile(b.key, FOR_B.key, { mode: 0o600 });
  const a = pairIn(router.directory);
  const websites = [
    { name: 'api', listen, redirect, names: ['a.example.org'], tls: { certificates: [a] } },
    { name: 'docs', listen, redirect, names: ['b.example.org'], tls: { certificates: [b] } },
  ];
  const contract = await contractOf({ name: 'secure', websites });
  await router.serve(contract, [await version('3')], 'secure');

  const session = sessionWith(listen.port);
  t.after(() => session.destroy());
  assert.equal((await askOn(session, { ':authority': 'a.example.org' })).body, 'api-3 /');
  assert.equal((await askOn(session, { ':authority': 'b.example.org' })).status, 503, 'no member has docs');
  await new Promise<void>((resolve, reject) => {
    const socket = connect({ ...listen, servername: 'b.example.org', ca: FOR_B.certificate }, () =>
      socket.end(resolve),
    );
    socket.on('error', reject);
  });
  const moved = await ask(redirect.port, { headers: { host: 'b.example.org' } });
  assert.equal(moved.headers.location, `https://b.example.org:${listen.port}/`);
  const served = mustSee(await driver.read('secure')).certificates.map(({ file }) => file);
  assert.deepEqual(served, [a.certificate, b.certificate]);
  for (const website of [undefined, 'api'])
    assert.equal(mustSee(await driver.observe('secure', '/', undefined, website)).status, 200);

  await router.serve({ ...contract, websites: [] }, [await backend('alone')], 'secure');
  await assert.rejects(ask(listen.port), /ECONNREFUSED/);
});

test('a website is balanced among the members that have it, and a client can stick to one', async () => {
  const { contract, serve, body } = await shop('balance');
  const members = [await version('a'), await onlyApi('b'), await onlyApi('c')];
  await serve(...members);
  const answers = async (path: string): Promise<string[]> => {
    const seen = new Set<string>();
    // A shared turn would send every second request to the same member.
    for (let round = 0; round < 6; round++) seen.add(await body('/')).add(await body(path));
    return [...seen].toSorted();
  };
  assert.deepEqual(await answers('/api'), ['api-a /', 'api-b /', 'api-c /', 'front-a /']);
  await router.serve({ ...contract, sticky: 'client' }, members, 'balance');
  assert.equal((await answers('/api')).length, 2);
});

test('a busy website leaves the connections of another free', async () => {
  const { serve, body, held } = await shop('limited', { limits: { connections: 1 } });
  await serve(await version('l'));
  const finish = await slowRequest(() => body('/api/slow'));
  const waiting = body('/api/next');
  await held(1);
  assert.equal(await body('/'), 'front-l /');
  await finish();
  assert.equal(await waiting, 'api-l /next');
});

test('a share covers only the websites that its candidate has', async () => {
  const { serve, body } = await shop('shared');
  const [old, candidate] = [await version('old'), await onlyApi('new')];
  await serve(old);
  value(await driver.share('shared', orderFor(candidate)));
  assert.deepEqual([await body('/'), await body('/api')], ['front-old /', 'api-new /']);
  const tally = mustSee(await driver.tally('shared'));
  assert.deepEqual([tally.candidate.good, tally.incumbent.begun], [1, 0]);

  const finish = await slowRequest(() => body('/api/slow'));
  const { skipsFirstWebsite: _, ...published } = candidate;
  await serve({ ...published, backend: old.backend });
  assert.equal((await driver.tally('shared')).kind, 'absent');
  assert.equal(mustSee(await driver.drain('shared', candidate.incarnation, 0)), 0, 'it is a member now');
  assert.equal(await finish(), 'late');
});

test('a spared website answers during a hold and after its activation’s end, until that is revoked', async () => {
  const { serve, body, held } = await shop('spared');
  const one = await version('s');
  await serve(one);
  value(await driver.hold('spared', 30_000));
  const [front, api] = [body('/'), body('/api')];
  await held(2);
  value(await driver.spare('spared', [FIRST_WEBSITE]));
  assert.equal(await front, 'front-s /');

  const finish = await slowRequest(() => body('/slow'));
  await driver.markEnded(one.activation);
  value(await driver.hold('spared', 30_000, { cutAfterMs: 0 }));
  assert.equal(mustSee(await driver.open('spared', one.incarnation)), 0, 'nobody waits for its requests');
  assert.deepEqual([await body('/'), await finish()], ['front-s /', 'late']);

  value(await driver.spare('spared', []));
  const later = body('/');
  await held(2);
  await serve(await version('t'));
  assert.deepEqual([await later, await api], ['front-t /', 'api-t /']);
});

test('an upgraded connection belongs to its website’s backend until the drain ends', async (t) => {
  const { serve, port } = await shop('upgraded');
  const api = await router.backend('socket');
  api.server.on('upgrade', (_, socket) => {
    socket.write('HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: echo\r\n\r\n');
    socket.on('error', () => undefined).pipe(socket);
  });
  const one = { ...(await backend('front-u')), websites: { api: api.member.backend } };
  await serve(one);
  const client = await wire(port);
  t.after(() => client.socket.destroy());
  client.write('GET /api HTTP/1.1\r\nHost: x\r\nConnection: Upgrade\r\nUpgrade: echo\r\n\r\n');
  await client.until(' 101 ');
  await serve(await version('v'));
  client.write('still there');
  await client.until('still there');
  assert.equal(mustSee(await driver.drain('upgraded', one.incarnation, 0)), 1);
  await client.ended();
});

test('the counts and the access log name a further website, and maintenance covers all', async () => {
  const { serve, body, port } = await shop('counted');
  await serve(await version('n'));
  for (const path of ['/', '/api/a', '/api/b']) await body(path);
  mustSee(await driver.observe('counted', '/up', undefined, 'api'));
  const { requests, answers, websites = [] } = await router.counted('counted');
  assert.deepEqual([requests, answers?.buckets.reduce((sum, count) => sum + count)], [3, 3]);
  assert.deepEqual(
    websites.map((one) => `${one.website} ${one.requests}`),
    ['undefined 1', 'api 2'],
  );

  const logged = async () =>
    (await readFile(files.accessFiles('counted')[0], 'utf8').catch(() => '')).split('\n').flatMap((line) => {
      const record = parseAccessLine(line);
      return record !== null && 'path' in record ? `${record.website} ${record.path}` : [];
    });
  await eventually('they are logged', async () => (await logged()).length === 3);
  assert.deepEqual(await logged(), ['undefined /', 'api /api/a', 'api /api/b']);

  value(await files.write('counted', { schema: 'idunn.route-settings/v1', maintenance: { since: '', actor: 'ada' } }));
  value(await driver.reloadSettings('counted'));
  assert.equal((await ask(port, { path: '/api' })).status, 503);
});

test('a request for any website wakes a route that sleeps', async () => {
  const { serve, body } = await shop('asleep');
  const one = await version('z');
  await serve(one);
  const sleep = { phase: 'asleep' as const, activations: [one.activation], since: '' };
  value(await files.write('asleep', { schema: 'idunn.route-settings/v1', sleep }));
  value(await driver.reloadSettings('asleep'));
  const waiting = body('/api');
  await router.event(({ kind }) => kind === 'wanted');
  await serve(await version('awake'));
  assert.equal(await waiting, 'api-awake /');
});

test('websites that clash with each other or with another route are refused', async () => {
  const { contract, serve } = await shop('clash');
  const { listen } = contract;
  const why = async (wanted: RouteContract): Promise<string> => {
    const staged = await driver.stage(wanted.name, wanted, []);
    return staged.ok ? 'staged' : staged.refusal.reason;
  };
  const api = { name: 'api', listen, names: [], tls: null, redirect: null };
  assert.match(await why({ ...contract, websites: [api] }), /the first website and website api share .* same name/);
  const tls = { certificates: [pairIn(router.directory)] };
  assert.match(await why({ ...contract, websites: [{ ...api, names: ['a.test'], tls }] }), /different protocols/);
  const everywhere = { ...api, listen: { ...listen, host: '0.0.0.0' } };
  assert.match(await why({ ...contract, websites: [everywhere] }), /exclude each other/);
  assert.match(await why({ ...contract, protocol: 'tcp' }), /cannot have further websites/);
  await serve();
  assert.match(await why(await contractOf({ name: 'other', listen, prefixes: ['/api'] })), /is that of route clash/);
});

test('a successor and a restarted router serve the same websites', async (t) => {
  const own = await rig(t);
  const { contract, body } = await shop('kept');
  await own.serve(contract, [await version('k')], 'kept');
  const newer = own.another('test-fleet', { build: 'sha256:newer' });
  t.after(() => newer.close());
  const before = await own.pid();
  own.driver.close();
  const successor = value(await newer.ensure()).pid;
  assert.notEqual(successor, before);
  assert.equal(await body('/api'), 'api-k /');
  process.kill(successor, 'SIGKILL');
  await gone(successor);
  await eventually('it runs again', async () => (await newer.read('kept')).kind === 'seen');
  assert.deepEqual([await body('/'), await body('/api')], ['front-k /', 'api-k /']);
  const { websites: _, ...plain } = contract;
  value(await newer.publish(value(await newer.stage('kept', plain, [await backend('plain')]))));
  const last = value(await newer.ensure()).pid;
  value(await newer.stop());
  await gone(last);
  assert.doesNotMatch(await readFile(own.stateFile, 'utf8'), /website|allow/i, 'an older router knows no such field');
});
