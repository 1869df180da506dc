import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type FleetInUse, loginUses, newerUses, splitUses } from './newer-uses.ts';

type Uses = Partial<Record<'binding' | 'plan' | 'scale' | 'moves' | 'markers', object>>;

function wayOut({ binding, plan, scale, moves = [], markers = [] }: Uses): string {
  const fleet = { bindings: new Map([['shop', { binding: { source: {}, ...binding } }]]) };
  const plans = [{ schema: 'idunn.plan/v1', target: 'shop', machine: 'local', state: null, ...plan }];
  const used = { fleet, plans, records: [{ target: 'shop', scale }], agents: ['web2'], moves, markers };
  return newerUses(used as unknown as FleetInUse)[0]?.remedy ?? '';
}

const tools = [{ name: 'node' }];
const state = { stores: [], sharedWriters: {} };
const scale = { count: 2, highest: 2 };

test('what 53424c07 can run does not bar the way back', () => {
  const harmless: Uses[] = [
    { plan: { tools }, scale },
    { plan: { machine: 'web2' } },
    { plan: { state }, scale: { count: 1, highest: 1 } },
    { moves: [{ service: 'shop', state: 'moved' }], markers: [{ target: 'removed' }] },
  ];
  for (const uses of harmless) assert.equal(wayOut(uses), '');
});

test('each use that 53424c07 would get wrong has its way out', () => {
  assert.match(wayOut({ moves: [{ service: 'shop', state: 'returning' }] }), /^Wait/);
  assert.match(wayOut({ markers: [{ target: 'shop' }] }), /idunn remove shop/);
  assert.match(wayOut({ binding: { staging_of: 'live' } }), /idunn remove shop/);
  assert.match(wayOut({ plan: { machine: 'web2', tools } }), /idunn move shop/);
  const binding = { part_of: 'app', source: { server: 'mariadb' } };
  assert.match(wayOut({ binding, plan: { machine: 'web2' } }), /idunn move app/);
  assert.match(wayOut({ plan: { state }, scale }), /idunn scale shop 1/);
});

test('a split bars the way back until it has ended, and another deployment does not', () => {
  const uses = splitUses([{ target: 'shop', isSplit: true }, { target: 'blog' }]);
  assert.equal(uses.length, 1);
  assert.match(uses[0]?.remedy ?? '', /rollout advance shop.*rollout abort shop/);
});

test('a live login bars the way back, on any website', () => {
  const route = { websites: [{ name: 'admin', login: { open: [] } }, { name: 'api' }] };
  assert.deepEqual(
    loginUses([
      { target: 'shop', route },
      { target: 'job', route: null },
    ] as never),
    [{ what: 'shop requires a login', remedy: 'Ask for a password instead: idunn password set shop --website admin' }],
  );
});
