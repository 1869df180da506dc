import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { readFile, stat, writeFile } from 'node:fs/promises';
import { after, test } from 'node:test';
import { createTraffic } from '@idunn/daemon';
import { refusal, refused, systemClock } from '@idunn/kernel';
import { ask, wire } from '@idunn/router/testing';
import { startLoad } from './lib/load.ts';
import { introduce, KEY, type Machine, machine, refusalOf, type Service, service } from './lib/region.ts';
import { eventually, gone, value } from './lib/rig.ts';
import { signal } from './lib/signal.ts';
import { startStreamBackend } from './lib/tcp-backend.ts';

const [a, b, c] = await Promise.all([machine({ after }, 'a'), machine({ after }, 'b'), machine({ after }, 'c')]);
await introduce(a, b, c);

const holds = (on: Machine, { name }: Service, count: number): Promise<void> =>
  eventually(`${on.home.member} holds ${count}`, async () => (await on.counted(name)).heldNow === count);

async function reportOf(on: Machine, { name }: Service): Promise<{ held: number; failed: number }> {
  const report = await on.driver.switchReport(name);
  assert.equal(report.kind, 'seen');
  return { held: report.value.held, failed: report.value.failed };
}

test('a cut: the old home holds, passes on once the new one is named, and that waits for its member', async () => {
  const [one, two] = [await a.backend('one'), await b.backend('two')];
  const web = await service([a, b, c], one.member, { holdMs: 60_000 });
  await web.leave(a, 1);
  const answers = [a, b, c].map((on) => ask(web.port(on), { method: 'POST', body: 'once' }));
  await holds(a, web, 3);
  await web.point(a, 1, null, true);
  await holds(a, web, 3);
  // The old home reads the new claim before the new home's router is told.
  await web.point(a, 2, b, true);
  await holds(b, web, 3);
  await web.point(b, 2, b, true);
  await web.serve(b, [two.member]);
  assert.deepEqual(
    (await Promise.all(answers)).map(({ body }) => body),
    ['two', 'two', 'two'],
  );
  assert.equal((await b.driver.observe(web.name, '/')).kind, 'seen');
  assert.deepEqual([one.seen.length, two.seen.length], [0, 4]);
  assert.deepEqual(await reportOf(a, web), { held: 3, failed: 0 });
  value(await a.driver.remove(web.name));
  assert.equal((await ask(web.port(a))).body, 'two');
});

test('during a move, the old home holds requests by the limits of the region', async () => {
  const [one, two] = [await a.backend('one'), await b.backend('two')];
  const web = await service([a, b], one.member, { holdMs: 60_000 });
  await web.point(a, 1, a, true);
  await a.serve({ ...web.contract(a), holdMs: 0, holdRequests: 0 }, [], web.name);
  const answer = ask(web.port(a));
  await holds(a, web, 1);
  await web.point(b, 2, b, true);
  await web.serve(b, [two.member]);
  assert.equal((await answer).body, 'two');
});

test('a stream that is held goes on to the new home', async (t) => {
  const backend = (name: string) => startStreamBackend(t, name, (socket) => socket.end(name));
  const mail = await service([a, b, c], (await backend('one')).member, { protocol: 'tcp', holdMs: 60_000 });
  await mail.leave(a, 1);
  const client = await wire(mail.port(c));
  await holds(a, mail, 1);
  await mail.point(b, 2, b, true);
  await holds(b, mail, 1);
  await mail.serve(b, [(await backend('two')).member]);
  assert.equal(await client.ended(), 'two');
  assert.equal((await b.driver.observe(mail.name, null)).kind, 'seen');
});

test('a third pass and a service without a home get 503, and count as failed at the old home', async () => {
  const web = await service([a, b, c], (await a.backend('one')).member, { holdMs: 60_000 });
  await web.leave(a, 1);
  const answer = ask(web.port(c));
  await holds(a, web, 1);
  await web.point(b, 2, b, true);
  await holds(b, web, 1);
  await web.point(b, 3, c, true);
  assert.deepEqual(refusalOf(await answer), [503, 'request-passed-too-often', '1']);
  assert.deepEqual(await reportOf(a, web), { held: 1, failed: 1 });
  await web.point(a, 3, null);
  assert.deepEqual(refusalOf(await ask(web.port(a))), [503, 'request-without-home', '1']);
});

test('moves under load at every machine fail no request, and none arrives twice', async () => {
  const backends = await Promise.all([a.backend('a'), b.backend('b'), c.backend('c')]);
  const machines = [a, b, c] as const;
  const web = await service(machines, backends[0].member, { holdMs: 60_000 });
  const loads = machines.map((on) => startLoad(web.port(on), 8));
  const turn = () => Promise.all(loads.map((load) => load.turn()));
  for (let stamp = 1; stamp <= 9; stamp++) {
    const [from, to] = [machines[(stamp - 1) % 3] ?? a, machines[stamp % 3] ?? a];
    await turn();
    await web.leave(from, stamp);
    await web.point(from, stamp, null, true);
    await web.point(to, stamp + 1, to, true);
    await web.serve(
      to,
      backends.slice(stamp % 3, (stamp % 3) + 1).map(({ member }) => member),
    );
    await web.point(to, stamp + 1, to);
  }
  await turn();
  const reports = await Promise.all(loads.map((load) => load.stop()));
  assert.deepEqual(
    reports.flatMap(({ failures }) => failures),
    [],
  );
  const asked = reports.reduce((sum, { requests }) => sum + requests, 0);
  assert.equal(backends.flatMap(({ seen }) => seen).length, asked);
  assert.ok(backends.every(({ seen }) => seen.length > 0));
});

test('R6: without its daemon and across a restart, a home that hears a higher stamp stops serving', async (t) => {
  const old = await machine(t, 'old');
  const begun = signal();
  const one = await old.backend('one', (request, response) =>
    request.url === '/' ? response.end('one') : begun.tell(),
  );
  const web = await service([old, b], one.member);
  const open = ask(web.port(old), { path: '/open' });
  await begun.happened;
  old.driver.close();
  await web.point(b, 2, b, true);
  await web.serve(b, [(await b.backend('two')).member]);
  const answer = await b.traffic.ask(old.home.address);
  assert.deepEqual(answer.kind === 'seen' && [answer.value.member, answer.value.run, answer.value.stamps[web.name]], [
    'old',
    systemClock().bootId,
    2,
  ]);
  assert.equal((await open).status, 503);
  assert.equal((await ask(web.port(old))).body, 'two');

  const daemon = old.another();
  t.after(() => daemon.close());
  const heard: unknown[] = [];
  const traffic = old.trafficOn(daemon);
  traffic.subscribe((news) => news.service === web.name && heard.push(news.stamp));
  const { pid } = value(await daemon.ensure());
  value(await traffic.join());
  assert.deepEqual(heard, [2]);
  value(await traffic.setEdge(web.edge(1, old)));
  daemon.close();
  process.kill(pid, 'SIGKILL');
  await gone(pid);
  const bare = old.another();
  value(await bare.ensure());
  bare.close();
  assert.equal((await ask(web.port(old))).body, 'two');
  assert.equal(one.seen.length, 1);
});

test('a new home counts although its package cannot be read, and that is reported', async () => {
  const web = await service([a, b], (await a.backend('one')).member);
  await web.point(b, 2, b);
  await web.serve(b, [(await b.backend('two')).member]);
  const away = refusal('router-unreachable', 'The bucket is away.');
  const traffic = createTraffic({
    router: { region: a.driver.region, subscribe: () => undefined },
    ...a.home,
    key: KEY,
    routeOf: () => Promise.resolve(refused(away)),
  });
  assert.equal((await traffic.setEdge(web.edge(3, null))).ok, false);
  assert.deepEqual(refusalOf(await ask(web.port(a))), [503, 'request-without-home', '1']);
  assert.deepEqual(await traffic.problems(), { kind: 'seen', value: [{ service: web.name, refusal: away }] });
});

test('a home that falls silent or dies gives 503, nothing hangs or goes twice, and its return is seen', async (t) => {
  const home = await machine(t, 'mortal');
  const one = await home.backend('one');
  const web = await service([home, c], one.member);
  const get = (path = '/') => ask(web.port(c), { path });
  assert.equal((await get()).body, 'one');
  const pid = await home.pid();
  process.kill(pid, 'SIGSTOP');
  try {
    assert.deepEqual(refusalOf(await get('/pooled')), [503, 'request-home-lost', '1']);
    assert.deepEqual(refusalOf(await get('/later')), [503, 'request-home-unreachable', '1']);
    assert.equal((await c.traffic.ask(home.home.address)).kind, 'unknown');
    home.driver.close();
  } finally {
    process.kill(pid, 'SIGKILL');
  }
  await gone(pid);
  assert.deepEqual(refusalOf(await get('/dead')), [503, 'request-home-unreachable', '1']);
  value(await home.driver.ensure());
  await eventually('the home serves again', async () => (await get()).body === 'one');
  assert.deepEqual(
    one.seen.filter(({ url }) => url !== '/'),
    [],
  );
});

test('the succession of the home and of the edge fails no request', async (t) => {
  const [home, edge] = await Promise.all([machine(t, 'home'), machine(t, 'edge')]);
  const web = await service([home, edge], (await home.backend('one')).member);
  const load = startLoad(web.port(edge), 8);
  for (const on of [home, edge]) {
    await load.turn();
    const pid = await on.pid();
    on.driver.close();
    const next = on.another('test-fleet', { build: 'sha256:next' });
    assert.notEqual(value(await next.ensure()).pid, pid);
    next.close();
    await gone(pid);
  }
  await load.turn();
  assert.deepEqual((await load.stop()).failures, []);
});

test('after a reboot the table serves no home until the daemon names it; a router that left forgets all', async (t) => {
  const home = await machine(t, 'rebooted');
  const web = await service([home], (await home.backend('one')).member);
  const file = `${home.stateFile}.region`;
  assert.equal((await stat(file)).mode & 0o777, 0o600);
  const pid = await home.pid();
  await home.driver.stop();
  await gone(pid);
  home.driver.close();
  const text = await readFile(file, 'utf8');
  const daemon = home.another();
  t.after(() => daemon.close());
  await writeFile(file, text.slice(0, -9));
  const refused = await daemon.ensure();
  assert.equal(refused.ok || refused.refusal.code, 'router-state-unreadable');
  await writeFile(file, text.replaceAll(systemClock().bootId, 'an-earlier-boot'));
  value(await daemon.ensure());
  assert.deepEqual(refusalOf(await ask(web.port(home))), [503, 'request-without-home', '1']);
  const traffic = home.trafficOn(daemon);
  value(await traffic.setEdge(web.edge(2, home)));
  assert.equal((await ask(web.port(home))).body, 'one');
  value(await traffic.leave());
  assert.equal(existsSync(file), false);
  assert.equal((await c.traffic.ask(home.home.address)).kind, 'unknown');
  daemon.close();
});
