import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import type { AcmeDriver, NameRecord } from '@idunn/drivers';
import { FakeTime } from '@idunn/kernel/testing';
import { CertificateKeeper } from './renewer.ts';

const MINUTE_MS = 60_000;
const DAY_MS = 86_400_000;
const directory = 'https://ca.example/dir';
const NOTHING: NameRecord = { certificate: null, failure: null, openOrder: null };

/** A disk, an authority and a router that outlive the keepers. */
function bench(targets: Readonly<Record<string, readonly string[]>>) {
  const time = new FakeTime();
  const routes = new Map(Object.entries(targets));
  const disk = new Map<string, NameRecord>();
  const world = { isDown: false, isFull: false, routerAnswers: true, hasAuthority: true, reloads: 0 };
  const orders: string[] = [];
  const incidents = new Map<string, string>();
  const acme: AcmeDriver = {
    text: async () => null,
    take: async () => false,
    names: async () => [...disk.keys()],
    read: async (name) =>
      name === 'unreadable.example' ? Promise.reject(new Error('EACCES')) : (disk.get(name) ?? NOTHING),
    async order({ name }) {
      orders.push(name);
      if (world.isDown) {
        return { kind: 'fault', code: 'certificate-authority-unreachable', reason: 'It is down.', notBeforeMs: null };
      }
      const atMs = time.clock.wallMs();
      const origin = { directory, challenge: 'http-01', atMs } as const;
      const certificate = { file: name, serial: '0000', validFromMs: atMs, expiresAtMs: atMs + 10 * DAY_MS, origin };
      disk.set(name, { ...NOTHING, certificate });
      return { kind: 'issued' };
    },
    async noteFailure(name, failure) {
      if (world.isFull) throw new Error('ENOSPC');
      disk.set(name, { ...NOTHING, ...disk.get(name), failure });
    },
    remove: async (name) => void disk.delete(name),
    close: () => undefined,
  };
  const start = async (): Promise<CertificateKeeper> => {
    const keeper = new CertificateKeeper({
      acme,
      authority: () => (world.hasAuthority ? { directory, contact: null, caFile: null } : null),
      // Each name has a website of its own, beside one without ACME.
      websitesOf: async (target) => [
        { names: ['plain.example'], tls: null, redirect: null },
        ...(routes.get(target) ?? []).map((name) => ({
          names: [name],
          tls: { certificates: [], acme: true as const },
          redirect: null,
        })),
      ],
      async reload() {
        if (world.routerAnswers) world.reloads += 1;
        return world.routerAnswers;
      },
      report: (target, detail) => void (detail === null ? incidents.delete(target) : incidents.set(target, detail)),
      whereIs: () => '',
      clock: time.clock,
      timers: time,
      log: () => undefined,
    });
    keeper.follow([...routes.keys()], false);
    await turn();
    return keeper;
  };
  const pass = async (spanMs: number): Promise<void> => {
    await turn();
    for (let leftMs = spanMs; leftMs > 0; leftMs -= MINUTE_MS) {
      time.pass(MINUTE_MS);
      await turn();
    }
  };
  return { time, routes, world, orders, incidents, start, pass };
}

test('two targets that share a name share its certificate, which is renewed once and by no restart', async () => {
  const { start, pass, orders } = bench({ shop: ['a.example'], api: ['a.example', 'b.example'] });
  await (await start()).stop();
  const keeper = await start();
  await pass(5 * DAY_MS);
  assert.deepEqual(orders, ['a.example', 'b.example']);
  assert.deepEqual((await keeper.look())[0]?.targets, ['api', 'shop']);
  await pass(2 * DAY_MS);
  assert.equal(orders.length, 4);
});

test('a restart does not shorten the back-off, a deployment does, and the incident closes', async () => {
  const { start, pass, orders, world, incidents } = bench({ shop: ['a.example'] });
  world.isDown = true;
  await (await start()).stop();
  incidents.clear();
  const keeper = await start();
  assert.deepEqual([orders.length, incidents.get('shop')], [1, 'a.example has no certificate: It is down.']);
  world.isDown = false;
  keeper.follow(['shop'], true);
  await pass(0);
  assert.deepEqual([orders.length, incidents.size], [2, 0]);
});

test('F28: a failure that a full disk does not take is waited on all the same', async () => {
  const { start, pass, orders, world } = bench({ shop: ['a.example'] });
  Object.assign(world, { isDown: true, isFull: true });
  await start();
  await pass(16 * MINUTE_MS);
  assert.equal(orders.length, 3);
});

test('I10: a name whose files cannot be read is an incident, is not ordered, and holds up no other', async () => {
  const { start, orders, incidents } = bench({ shop: ['unreadable.example', 'z.example'] });
  await start();
  assert.deepEqual(orders, ['z.example']);
  assert.match(incidents.get('shop') ?? '', /unreadable\.example .*EACCES/);
});

test('a router that missed a new certificate is told when it answers again', async () => {
  const { start, pass, world } = bench({ shop: ['a.example'] });
  world.routerAnswers = false;
  await start();
  world.routerAnswers = true;
  await pass(30 * MINUTE_MS);
  assert.equal(world.reloads, 1);
});

test('a target that is down is not ordered for, has no incident, and leaves no timer', async () => {
  const { start, pass, orders, world, incidents, routes, time } = bench({ shop: ['a.example'] });
  world.isDown = true;
  const keeper = await start();
  routes.clear();
  keeper.follow(['shop'], false);
  await pass(30 * MINUTE_MS);
  assert.deepEqual([orders.length, incidents.size, time.pending], [1, 0, 0]);
});

test('a fleet that lost its [acme] is told when a renewal is due', async () => {
  const { start, pass, world, incidents } = bench({ shop: ['a.example'] });
  await start();
  world.hasAuthority = false;
  await pass(6 * DAY_MS + 10 * MINUTE_MS);
  assert.match(incidents.get('shop') ?? '', /is not renewed: fleet\.toml has no \[acme\]/);
});
