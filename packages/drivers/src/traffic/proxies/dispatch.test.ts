import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RouteMember, ShareOrder } from '@idunn/authority';
import type { RouteContract } from '@idunn/config';
import { createRouteDispatch, type RouteDispatch } from './dispatch.ts';
import type { ProxyName } from './port.ts';
import { MEMBER, proxyInMemory } from './testing/in-memory.ts';

const contract = (driver?: string): RouteContract =>
  ({ name: 'app', ...(driver === undefined ? {} : { proxy: { driver } }) }) as RouteContract;

function fleet() {
  const drivers = { router: proxyInMemory(), haproxy: proxyInMemory(), nginx: proxyInMemory() };
  const used = new Set<ProxyName>();
  const open = async (name: ProxyName) => (used.add(name), drivers[name]);
  return { ...drivers, used, start: () => createRouteDispatch({ router: drivers.router, used: [...used], open }) };
}

async function serve(routes: RouteDispatch, driver: string | undefined, members: readonly RouteMember[]) {
  const staged = await routes.stage('app', contract(driver), members);
  const published = staged.ok ? await routes.publish(staged.value) : staged;
  return published.ok ? published.value : published.refusal.code;
}

test('a fleet of the router alone opens no proxy', async () => {
  const { start, used, router } = fleet();
  assert.equal(await serve(await start(), undefined, [MEMBER]), 'published');
  assert.deepEqual([[...used], await router.routes()], [[], ['app']]);
});

test('the next daemon finds the driver of a route, and of a stage', async () => {
  const { start, router } = fleet();
  const staged = await (await start()).stage('app', contract('nginx-stream'), [MEMBER]);
  assert.ok(staged.ok);
  assert.ok((await (await start()).publish(staged.value)).ok);
  const next = await start();
  assert.deepEqual([next.carrierOf('app'), (await next.read('app')).kind], ['nginx', 'seen']);
  assert.equal(next.capabilitiesOf(contract('nginx'))?.holdsRequests, false);
  assert.deepEqual(await router.routes(), []);
});

test('I7: another driver takes a route only once it has no member, and the old one lets go of it', async () => {
  const { start, ...drivers } = fleet();
  assert.equal(await serve(await start(), undefined, [MEMBER]), 'published');
  let from: string | undefined;
  for (const to of ['haproxy', 'nginx', undefined] as const) {
    assert.equal(await serve(await start(), to, [MEMBER]), 'route-driver-changed');
    assert.equal(await serve(await start(), from, []), 'published');
    assert.equal(await serve(await start(), to, [MEMBER]), 'published');
    for (const name of ['router', 'haproxy', 'nginx'] as const) {
      assert.deepEqual(await drivers[name].routes(), name === (to ?? 'router') ? ['app'] : []);
    }
    from = to;
  }
});

test('a proxy that cannot share refuses a share, and has none to end or to count', async () => {
  const routes = await fleet().start();
  await serve(routes, 'nginx', [MEMBER]);
  const shared = await routes.share('app', { candidate: MEMBER } as unknown as ShareOrder);
  assert.equal(!shared.ok && shared.refusal.code, 'route-cannot-share');
  assert.deepEqual([(await routes.share('app', null)).ok, (await routes.tally('app')).kind], [true, 'absent']);
});
