import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RegionAnswer, RegionServiceAnswer } from '@idunn/client';
import { upgradeOrder, whyNotBack } from './judge.ts';

test('a member out of action goes first, then the one with the fewest services; one that is off not at all', () => {
  const machines = [
    { name: 'busy', state: 'alive', updating: false, services: ['a', 'b'] },
    { name: 'off', state: 'ended', updating: false, services: [] },
    { name: 'idle', state: 'alive', updating: false, services: [] },
    { name: 'interrupted', state: 'alive', updating: true, services: ['c'] },
  ];
  const order = upgradeOrder({ machines } as RegionAnswer).map(({ name }) => name);
  assert.deepEqual(order, ['interrupted', 'idle', 'busy']);
});

test('a member is back once it serves and copies what it did before', () => {
  const shop = { service: 'shop', home: 'web1', state: 'serving', copiedAgoMs: 1, copyProblem: null };
  const view = (change: Partial<RegionServiceAnswer> = {}, standing = 'present') =>
    ({
      machine: 'web1',
      standing,
      bucket: { problem: null },
      troubles: [],
      services: [{ ...shop, ...change }],
    }) as unknown as RegionAnswer;
  assert.equal(whyNotBack(view(), view()), null);
  assert.match(whyNotBack(view(), view({}, 'unknown')) ?? '', /takes no part/);
  assert.equal(whyNotBack(view(), view({ state: 'failing' })), 'shop is failing');
  assert.equal(whyNotBack(view(), view({ copyProblem: 'no space' })), 'shop is not copied: no space');
  for (const broken of [view({ state: 'failing' }), view({ copiedAgoMs: null })])
    assert.equal(whyNotBack(broken, broken), null);
});
