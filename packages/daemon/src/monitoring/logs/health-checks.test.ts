import assert from 'node:assert/strict';
import { PassThrough } from 'node:stream';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import type { Plan } from '@idunn/config';
import type { AccessRecord } from '@idunn/drivers';
import { ok, refusal, refused } from '@idunn/kernel';
import { FakeTime } from '@idunn/kernel/testing';
import { healthChecksOf } from './health-checks.ts';
import { parseLine } from './line-format.ts';

const PROBE = { kind: 'http', method: 'GET', path: '/', statuses: [200], body: null };
const PLAN = {
  health: { kind: 'attended', probe: PROBE },
  launch: { endpoint: { host: '127.0.0.1' } },
  route: { prefixes: ['/shop'] },
};
const PROJECT = {
  driver: 'compose',
  services: [{ name: 'web' }, { name: 'api' }],
  website: { service: 'web', port: 80 },
  grants: [],
  ports: [],
};
const [PLAIN, OWN] = ['GET / 200', '"GET / HTTP/1.1" 200 2 "-" "idunn-attendant"'];
const visit = (second: number, path = '/') => ({ atMs: second * 1_000, path, durationMs: 5 }) as AccessRecord;

/** It is second 100. Without `records`, the service has no access log. */
function service(records: readonly AccessRecord[] | null, changes: object = {}) {
  const time = new FakeTime();
  time.pass(99_000);
  const log = new PassThrough({ objectMode: true });
  for (const batch of [records ?? [], 'end']) log.write(batch);
  const routes = { accessLog: async () => (records === null ? refused(refusal('log-absent', 'off')) : ok(log)) };
  const plan = { ...PLAN, ...changes } as unknown as Plan;
  const isCheck = healthChecksOf(plan, { routes, clock: time.clock, timers: time }, new AbortController().signal);
  async function hides(line: string, second = 10, process = 'main'): Promise<boolean> {
    const timed = { line, process, activation: 'a', fromMs: second * 1_000, toMs: second * 1_000 };
    return (await isCheck?.(timed, parseLine(line).request ?? assert.fail(line))) ?? false;
  }
  return { time, log, hides };
}

test('only a passed check of the probed process is hidden', async () => {
  const { hides } = service([visit(10, '/other')]);
  assert.deepEqual([await hides(PLAIN), await hides(OWN), await hides(PLAIN, 10, 'worker')], [true, true, false]);
  const others = ['GET / 404', 'POST / 200', 'GET /?a 200', OWN.replace('200', '302'), OWN.replace('idunn-', 'a ')];
  for (const line of others) assert.equal(await hides(line), false, line);
  assert.equal(await service([], { health: { ...PLAN.health, probe: { ...PROBE, body: 'ok' } } }).hides(OWN), false);
});

test('a visitor stays visible: under a prefix, with Idunn’s user agent, and in buffered output', async () => {
  const { hides } = service([visit(10, '/shop'), visit(30)]);
  assert.deepEqual([await hides(PLAIN, 8), await hides(PLAIN, 10), await hides(OWN, 10)], [true, false, false]);
  assert.deepEqual([await hides(PLAIN, 12), await hides(PLAIN, 14)], [false, true]);
  assert.deepEqual([await hides(PLAIN, 60), await hides(PLAIN, 60), await hides(PLAIN, 90)], [false, false, true]);
});

test('where the access log may lack a visit, only the user agent tells', async () => {
  const rotated = Array.from({ length: 5_000 }, () => visit(50, '/other'));
  const open = { launch: { endpoint: { host: '0.0.0.0' } } };
  for (const { hides } of [
    service(null),
    service(rotated),
    service([{ atMs: 20_000, dropped: 1 }]),
    service([], open),
  ]) {
    assert.deepEqual([await hides(PLAIN), await hides(OWN)], [false, true]);
  }
});

test('a project’s database port lets no visitor past the router, but another port may', async () => {
  const withPort = (port: number) =>
    service([], { launch: { manager: { ...PROJECT, ports: [{ service: 'web', port }] } } });
  assert.equal(await withPort(5432).hides(PLAIN, 10, 'web'), true);
  assert.equal(await withPort(443).hides(PLAIN, 10, 'web'), false);
  assert.equal(await withPort(443).hides(OWN, 10, 'app'), true);
});

test('a new line waits for the access log', async () => {
  const { hides, log, time } = service([]);
  const isHidden = hides(PLAIN, 100);
  await setImmediate();
  log.write([visit(100)]);
  await setImmediate();
  time.pass(1_000);
  assert.equal(await isHidden, false);
});

test('the passed checks of a further website are hidden too, unless a visitor asked for that path', async () => {
  const websites = { api: { service: 'api', port: 8000, health: '/up' } };
  const manager = { ...PROJECT, websites };
  const route = { websites: [{ name: 'api', prefixes: ['/api'] }] };
  const { hides } = service([visit(30, '/api/up')], { launch: { manager }, route });
  const line = 'GET /up 200';
  assert.deepEqual(
    [await hides(line, 10, 'api'), await hides(line, 10, 'web'), await hides(line, 30, 'api')],
    [true, false, false],
  );
});
