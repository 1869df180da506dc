import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RouteMember, RoutePort, ShareOrder } from '@idunn/authority';
import type { RouteContract } from '@idunn/config';
import { ok, seen } from '@idunn/kernel';
import { backendsOf, type ContainerMembers, withContainers } from './route.ts';

test('a route that was staged before the start is published with the containers’ addresses', async () => {
  const [published, closed]: [string[], string[]] = [[], []];
  const router: Pick<RoutePort, 'stage' | 'publish'> = {
    stage: async (_target, _contract, [member]) =>
      ok({ stage: `${member?.backend.host} ${member?.websites?.['api']?.host}`, generation: 1 }),
    async publish({ stage }) {
      published.push(stage);
      return ok('published');
    },
  };
  let backend: ReturnType<ContainerMembers['backendOf']> = 'unknown';
  const routes = withContainers(router as RoutePort, {
    backendOf: () => backend,
    serveCanary: async () => null,
    setUpStandIns: async () => true,
    openWaitingPorts: async () => undefined,
    closePorts: async (target) => ok(closed.push(target)),
  });
  const contract = { name: 'shop' } as RouteContract;
  const member = { activation: 'act', backend: { host: '127.0.0.1', port: 1 } } as RouteMember;
  const staged = await routes.stage('shop', contract, [member]);
  assert.ok(staged.ok);
  assert.equal((await routes.publish(staged.value)).ok, false);
  backend = { backend: { host: '172.27.0.2', port: 80 }, websites: { api: { host: '172.27.0.3', port: 8000 } } };
  await routes.publish(staged.value);
  assert.deepEqual([published, closed], [['172.27.0.2 172.27.0.3'], []]);
  await routes.stage('shop', contract, []);
  assert.deepEqual(closed, ['shop']);
});

test('only a public website without a domain is transparent, if its container and the machine allow it', async () => {
  const address = { host: '172.27.0.2', port: 80 };
  const websites = { named: address, local: address, inner: address, bare: address };
  const running = { website: address, websites, reachingClients: ['', 'named', 'local', 'bare'] };
  const place = { listen: { host: '0.0.0.0', port: 8080 }, names: [] };
  const further = [
    { ...place, name: 'named', names: ['shop.example'] },
    { ...place, name: 'local', listen: { host: '127.0.0.1', port: 8081 } },
    { ...place, name: 'inner' },
    { ...place, name: 'bare' },
  ];
  const contract = { name: 'shop', protocol: 'http', ...place, websites: further } as never as RouteContract;
  const member = { activation: 'act' } as RouteMember;

  async function transparent(hasStandIns: boolean): Promise<unknown> {
    const sent: RouteMember[] = [];
    const router: Partial<RoutePort> = {
      stage: async (_target, _contract, members) => ok({ stage: '', generation: sent.push(...members) }),
      read: async () => seen({ members: [...sent] } as never),
      async share(_route, order) {
        if (order !== null) sent.push(order.candidate);
        return ok('shared');
      },
    };
    const routes = withContainers(router as RoutePort, {
      backendOf: () => backendsOf(running),
      serveCanary: async () => running,
      setUpStandIns: async () => hasStandIns,
      openWaitingPorts: async () => undefined,
      closePorts: async () => ok(null),
    });
    await routes.stage('shop', contract, [member]);
    await routes.share?.('shop', { candidate: member } as ShareOrder);
    return sent.map(({ transparentWebsites }) => transparentWebsites);
  }
  const direct = ['', 'bare'];
  assert.deepEqual(await transparent(true), [direct, direct]);
  assert.deepEqual(await transparent(false), [undefined, undefined]);
});
