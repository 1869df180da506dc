import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { InspectedChange, ReplayedBuild, ReplayedBuilds } from '@idunn/authority';
import type { Binding } from '@idunn/config';
import type { SampledLogin } from '@idunn/drivers';
import { ok, seen } from '@idunn/kernel';
import { samplesLogins } from '../../apps/routes/logins.ts';
import type { ReplayDeps } from './deps.ts';
import { inspectOnCopy, ordersOf, scopeOf } from './orders.ts';

const PAGE = { atMs: 1, query: '', headers: { 'user-agent': 'Firefox' }, status: 200, bytes: 1, durationMs: 1 };
const LOGIN: SampledLogin = {
  address: '198.51.100.1',
  userAgent: 'Firefox',
  host: 'shop.example',
  lastMs: 1,
  hasLoggedIn: true,
  credentials: { cookie: 'session=1' },
  pages: [
    { ...PAGE, path: '/shop/inbox', query: '?page=2', status: 304 },
    ...['/shop/user/sign_out', '/shop/export'].map((path) => ({ ...PAGE, path })),
    { ...PAGE, path: '/shop/index.php', query: '?action=logout' },
    { ...PAGE, path: '/shop/poll', durationMs: 30_000 },
    { ...PAGE, path: '/gone', website: 'removed' },
  ],
};
const plan = {
  target: 'shop',
  health: { kind: 'attended', probe: { kind: 'tcp' } },
  launch: { limits: {}, companions: [] },
  state: null,
  route: { protocol: 'http', prefixes: ['/shop'], stripPrefix: true },
};
const deps = {
  settings: { compare: 'stop', skip_paths: ['/shop/export'] },
  clock: { wallMs: () => 0 },
  accessLog: async () => ok([[{ ...PAGE, client: '', method: 'GET', host: 'a', path: '/shop/about' }], 'end']),
  logins: async () => seen([LOGIN]),
} as unknown as ReplayDeps;

async function requestsOf(more: object, settings = deps.settings) {
  const builds = { candidate: { plan }, live: { plan }, ...more } as unknown as ReplayedBuilds;
  const scope = await scopeOf({ ...deps, settings }, builds, new AbortController().signal);
  return ordersOf(scope, builds.candidate.plan, 'failing').requests;
}

test('logged-in requests follow the public ones, without logouts, long polls and skipped paths', async () => {
  const requests = await requestsOf({ deployment: { request: {} } });
  assert.deepEqual(
    requests.map(({ path, isPrivate }) => [path, isPrivate]),
    [
      ['/about', undefined],
      ['/inbox?page=2', true],
    ],
  );
  assert.deepEqual(requests[1]?.headers, { 'user-agent': 'Firefox', cookie: 'session=1' });
});

test('S1: no credential goes to a copy with a network, or to an earlier version', async () => {
  const candidate = { plan: { ...plan, rehearsal: { network: true } } };
  assert.deepEqual(await requestsOf({ deployment: { request: {} }, candidate }), []);
  assert.deepEqual(
    (await requestsOf({})).map(({ path }) => path),
    ['/about'],
  );
});

test('S1: a live version that had a network loses it for the requests', async () => {
  const networks: unknown[] = [];
  async function inspect({ rehearsal }: InspectedChange) {
    networks.push(rehearsal.network);
    return ok({ pages: [] });
  }
  const machine = { ...deps, explicit: [], host: { migration: { inspect } } } as unknown as ReplayDeps;
  const live = { plan: { ...plan, deadlines: {}, rehearsal: { network: true } } } as unknown as ReplayedBuild;
  for (const requests of [await requestsOf({ deployment: { request: {} } }), []])
    await inspectOnCopy(machine, live, { requests, repeated: 'working' }, new AbortController().signal);
  assert.deepEqual(networks, [undefined, true]);
});

test('a restart sends no request if the comparison is off', async () => {
  const settings = { ...deps.settings, replay: 'stop', compare: 'off' } as const;
  assert.deepEqual(await requestsOf({ deployment: { request: {}, isRestart: true } }, settings), []);
});

test('S1: a preview and a staging have no sample', () => {
  const bindings: object[] = [{}, { preview_of: 'shop' }, { staging_of: 'shop' }, { rehearsal: { logged_in: false } }];
  const samples = bindings.map((more) => samplesLogins({ rehearsal: {}, ...more } as Binding));
  assert.deepEqual(samples, [true, false, false, false]);
});
