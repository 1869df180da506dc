import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ReplayChange, ReplayedBuilds } from '@idunn/authority';
import { ok } from '@idunn/kernel';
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
