import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { InspectedChange, ReplayChange, ReplayedBuilds } from '@idunn/authority';
import { examplePlan } from '@idunn/config/testing';
import { ok, questionsOf, refusal, refused } from '@idunn/kernel';
import type { ReplayDeps } from './deps.ts';
import { replay } from './replay.ts';

const VISIT = { atMs: 1, client: '', method: 'GET', host: 'shop.example', status: 200, bytes: 1, durationMs: 1 };
const PAGE = { status: 200, fault: null, location: null, neededNetwork: false, tries: 10, output: [] };
const plan = {
  target: 'shop',
  health: { kind: 'attended', probe: { kind: 'http', path: '/' } },
  launch: { manager: { driver: 'compose', websites: { api: { service: 'api', port: 8000, health: '/up' } } } },
  route: { protocol: 'http', websites: [{ name: 'api', prefixes: ['/api'], stripPrefix: true }] },
  state: {},
  deadlines: {},
};

test('a request goes to its website without the prefix, and a refusal names that website', async () => {
  const log = [
    { ...VISIT, path: '/up' },
    ...['/api/orders', '/api/up'].map((path) => ({ ...VISIT, path, website: 'api' })),
    { ...VISIT, path: '/users', website: 'removed' },
  ];
  const sent: string[][] = [];
  async function onCopy({ release, orders: { requests } }: ReplayChange) {
    sent.push(requests.map(({ website = 'first', path }) => `${website} ${path}`));
    const breaks = (website: string | undefined): boolean => website === 'api' && release === 'sha256:new';
    return ok(requests.map(({ website }) => (breaks(website) ? { ...PAGE, status: 500, fault: 'error' } : PAGE)));
  }
  const deps = {
    settings: { timeout_ms: 1, replay: 'stop' },
    explicit: [],
    clock: { wallMs: () => 0 },
    accessLog: async () => ok([log, 'end']),
    host: { migration: { replay: onCopy } },
  } as unknown as ReplayDeps;
  const builds = {
    candidate: { plan, release: 'sha256:new' },
    live: { plan, release: 'sha256:old' },
  } as unknown as ReplayedBuilds;
  const verdict = await replay(deps, builds, new AbortController().signal, () => {});
  assert.deepEqual(sent, [['first /up', 'api /orders'], ['api /orders']]);
  assert.match(verdict.ok ? '' : verdict.refusal.reason, /GET \/api\/orders on the website api answered 500/);
});

const ordersAt = (count: number) => [{ name: 'orders', count }];
const LOSS = {
  places: [{ kind: 'sqlite', root: 'data', path: 'app.db', before: ordersAt(9), after: ordersAt(5), use: 'used' }],
  folders: [],
  uncounted: [],
};

/** Deploys on a machine that can replay no request. Only the `harmful` releases get counts, which show a loss. */
async function deployWithoutRequests(harmful: readonly string[], more: object = {}) {
  async function inspect({ release, orders }: InspectedChange) {
    if (orders.requests.length > 0) return refused(refusal('rehearsal-failed', 'There is no sandbox.'));
    return ok({ pages: [], ...(harmful.includes(release) && { data: LOSS }) });
  }
  const whole = { ...examplePlan(), health: plan.health, route: { protocol: 'http' }, state: {} };
  const deps = {
    settings: { timeout_ms: 1 },
    explicit: [],
    clock: { wallMs: () => 0 },
    accessLog: async () => ok([[{ ...VISIT, path: '/orders' }], 'end']),
    host: { migration: { inspect } },
  } as unknown as ReplayDeps;
  const builds = {
    candidate: { plan: whole, release: 'new' },
    live: { plan: whole, release: 'old' },
    deployment: { transaction: 'tx', request: {}, ...more },
  } as unknown as ReplayedBuilds;
  const verdict = await replay(deps, builds, new AbortController().signal, () => {});
  return verdict.ok ? verdict.value.whyNotCompared : questionsOf(verdict.refusal)[0]?.consent;
}

test('the data is counted also if no request can be replayed, and missing counts are reported', async () => {
  assert.equal(await deployWithoutRequests(['new']), 'loss:orders');
  assert.equal(await deployWithoutRequests([]), 'its data was not counted');
});

test('on restored data, no other version excuses a loss', async () => {
  assert.equal(await deployWithoutRequests(['new', 'old']), undefined);
  assert.equal(await deployWithoutRequests(['new', 'old'], { isAlone: true }), 'loss:orders');
});
