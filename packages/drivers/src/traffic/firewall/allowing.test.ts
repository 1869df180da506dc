import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import type { RouteMember } from '@idunn/authority';
import type { RouteContract } from '@idunn/config';
import { ok, refusal, refused, type Timers } from '@idunn/kernel';
import { MEMBER, proxyInMemory } from '../proxies/testing/in-memory.ts';
import { allowing, type MembershipPort } from './allowing.ts';
import type { Nft } from './nft.ts';
import { FirewallKeeper } from './reconciler.ts';

const at = (port: number) => ({ host: '0.0.0.0', port });
const ROUTE = { name: 'app', listen: at(443), redirect: at(80), firewall: true } as RouteContract;

async function machine(t: TestContext) {
  const directory = await mkdtemp(join(tmpdir(), 'firewall-'));
  t.after(() => rm(directory, { recursive: true }));
  const file = join(directory, 'firewall.json');
  const proxy = proxyInMemory();
  const kernel = { ports: [] as string[], isBroken: false, writes: 0 };
  const nft: Nft = async (words) => {
    if (kernel.isBroken) return refused(refusal('firewall-not-applied', 'nft: broken'));
    if (words[0] === 'list') return ok(kernel.ports.join());
    kernel.ports = words.flatMap((word) => /dport (\d+)/.exec(word)?.[1] ?? []);
    kernel.writes += 1;
    return ok('');
  };
  const timers = { after: () => () => undefined } as unknown as Timers;
  async function daemon(port: MembershipPort = proxy) {
    const keeper = new FirewallKeeper({ fleet: 'f', file, nft, timers, log: () => undefined });
    await keeper.start();
    return { keeper, routes: allowing(port, keeper) };
  }
  return { file, proxy, kernel, daemon };
}

async function serve(routes: MembershipPort, members: readonly RouteMember[], contract = ROUTE): Promise<boolean> {
  const staged = await routes.stage('app', contract, members);
  return staged.ok && (await routes.publish(staged.value)).ok;
}

test('an allow comes with the first member, costs a switch nothing, and goes with the last', async (t) => {
  const { daemon, kernel, file } = await machine(t);
  const { routes } = await daemon();
  await routes.stage('app', ROUTE, [MEMBER]);
  assert.deepEqual(kernel.ports, []);
  assert.ok((await serve(routes, [MEMBER])) && (await serve(routes, [MEMBER])));
  assert.deepEqual([kernel.ports, kernel.writes], [['443', '80'], 1]);
  const { firewall: _, ...closed } = ROUTE;
  for (const end of [() => serve(routes, []), () => serve(routes, [MEMBER], closed), () => routes.remove('app')]) {
    await serve(routes, [MEMBER]);
    await end();
    assert.deepEqual([kernel.ports, existsSync(file)], [[], false]);
  }
});

test('I6: after a death between record and table, or a reboot, the next daemon writes the table', async (t) => {
  const { daemon, kernel } = await machine(t);
  await (await daemon()).keeper.record('app', [at(443)]);
  const { keeper } = await daemon();
  assert.deepEqual(kernel.ports, ['443']);
  await keeper.record('app', []);
  await daemon();
  assert.deepEqual(kernel.ports, []);
});

test('a first publication that never took effect leaves no allow, also to the next daemon', async (t) => {
  const { daemon, kernel, proxy } = await machine(t);
  const lost = await daemon({ ...proxy, publish: async () => refused(refusal('router-answer-lost', 'lost')) });
  assert.equal(await serve(lost.routes, [MEMBER]), false);
  await (await daemon()).routes.stage('app', ROUTE, []);
  assert.deepEqual(kernel.ports, []);
});

test('a firewall that fails holds no publication up, is told, and keeps the last removal waiting', async (t) => {
  const { daemon, kernel } = await machine(t);
  const { routes, keeper } = await daemon();
  const told = () => routes.read('app').then((served) => served.kind === 'seen' && served.value.firewall);
  kernel.isBroken = true;
  assert.deepEqual([await serve(routes, [MEMBER]), await told()], [true, 'nft: broken']);
  kernel.isBroken = false;
  await keeper.reconcile();
  assert.deepEqual([kernel.ports, await told()], [['443', '80'], true]);
  kernel.isBroken = true;
  assert.deepEqual([(await routes.remove('app')).ok, (await routes.remove('app')).ok], [false, false]);
  kernel.isBroken = false;
  await keeper.reconcile();
  assert.deepEqual([(await routes.remove('app')).ok, kernel.ports], [true, []]);
});

test('every website’s addresses are allowed, and a shared one only once', async (t) => {
  const { kernel, daemon } = await machine(t);
  const website = { names: [], tls: null, redirect: null };
  const websites = [
    { ...website, name: 'api', listen: at(443), redirect: at(80) },
    { ...website, name: 'admin', listen: at(8443), redirect: at(8080) },
  ];
  assert.ok(await serve((await daemon()).routes, [MEMBER], { ...ROUTE, websites }));
  assert.deepEqual(kernel.ports, ['443', '80', '8443', '8080']);
});
