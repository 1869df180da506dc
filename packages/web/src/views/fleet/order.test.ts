import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { BatchAnswer, DependencyStatus, TargetHealth, TargetStatus } from '@idunn/client';
import { aheadIn, listed, relationsOf } from './order.ts';

const service = (target: string, health: TargetHealth, more: Partial<TargetStatus> = {}) =>
  ({ target, health, incidents: [], freezes: [], hold: null, ...more }) as TargetStatus;
const frozen = (whom: string) => ({
  freezes: [{ by: '', reason: '', since: '', clearedBy: `idunn freeze clear ${whom}` }],
});
const needs = (provider: string) => ({
  dependencies: [{ provider, kind: 'required', ready: true } as DependencyStatus],
});
const names = (targets: readonly TargetStatus[]) => targets.map(({ target }) => target).join(' ');

const NONE = aheadIn();
const FLEET = [
  service('api', 'healthy', { ...frozen('--fleet'), ...needs('db') }),
  service('db', 'healthy', frozen('db')),
  service('mail', 'never-run'),
  service('observer', 'healthy'),
  service('shop', 'waiting', needs('api')),
  service('wiki', 'unhealthy'),
];

test('trouble stands first, then what has a freeze of its own, and a healthy observer last', () => {
  assert.equal(names(listed(FLEET, NONE, '', null)), 'wiki shop db api mail observer');
});

test('a healthy service whose provider is not Ready stands before the other healthy ones', () => {
  const lacking = service('shop', 'healthy', { dependencies: [{ ready: false } as DependencyStatus] });
  assert.equal(names(listed([service('api', 'healthy'), lacking], NONE, '', null)), 'shop api');
});

test('the filters combine, whatever the case of the text', () => {
  assert.equal(names(listed(FLEET, NONE, ' I ', null)), 'wiki api mail');
  assert.equal(names(listed(FLEET, NONE, 'i', 'healthy')), 'api');
});

test('the graph takes the relations of the first services, in either direction, and counts the rest', () => {
  const { shown, all } = relationsOf(FLEET, NONE, listed(FLEET, NONE, '', null), 1);
  assert.deepEqual([shown.map(({ dependent }) => dependent), all], [['shop'], 2]);
  assert.equal(relationsOf(FLEET, NONE, listed(FLEET, NONE, 'db', null), 9).shown[0]?.dependent, 'api');
  assert.equal(relationsOf(FLEET, NONE, listed(FLEET, NONE, 'wiki', null), 9).all, 0);
});

test('a service whose turn in a batch has not come stands with the trouble, and points to those that go first', () => {
  const targets = [
    { target: 'db', kind: 'up', state: 'ended', after: [] },
    { target: 'shop', kind: 'up', state: 'running', after: [] },
    { target: 'mail', kind: 'up', state: 'waiting', after: ['db', 'shop'] },
  ];
  const ahead = aheadIn([{ state: 'running', targets } as BatchAnswer]);
  assert.equal(names(listed(FLEET, ahead, '', null)), 'wiki shop db mail api observer');
  const { shown } = relationsOf(FLEET, ahead, listed(FLEET, ahead, 'mail', null), 9);
  assert.deepEqual(shown, [{ dependent: 'mail', provider: 'shop', kind: 'waits for', ready: true }]);
  assert.equal(aheadIn([{ state: 'scheduled', targets } as BatchAnswer]).size, 0);
});

test('a service whose first deployment failed stands with the trouble, and one that was taken down does not', () => {
  const down = { actor: 'ada', since: '', revision: null };
  const fleet = [
    service('api', 'healthy'),
    service('mail', 'down', { desired: 'down', down }),
    service('wiki', 'down', { desired: 'up' }),
  ];
  assert.equal(names(listed(fleet, NONE, '', null)), 'wiki api mail');
});
