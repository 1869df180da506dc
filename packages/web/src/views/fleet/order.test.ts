import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { DependencyStatus, TargetHealth, TargetStatus } from '@idunn/client';
import { listed, relationsOf } from './order.ts';

const service = (target: string, health: TargetHealth, more: Partial<TargetStatus> = {}) =>
  ({ target, health, incidents: [], freezes: [], hold: null, ...more }) as TargetStatus;
const frozen = (whom: string) => ({
  freezes: [{ by: '', reason: '', since: '', clearedBy: `idunn freeze clear ${whom}` }],
});
const needs = (provider: string) => ({
  dependencies: [{ provider, kind: 'required', ready: true } as DependencyStatus],
});
const names = (targets: readonly TargetStatus[]) => targets.map(({ target }) => target).join(' ');

const FLEET = [
  service('api', 'healthy', { ...frozen('--fleet'), ...needs('db') }),
  service('db', 'healthy', frozen('db')),
  service('mail', 'never-run'),
  service('observer', 'healthy'),
  service('shop', 'waiting', needs('api')),
  service('wiki', 'unhealthy'),
];

test('trouble stands first, then what has a freeze of its own, and a healthy observer last', () => {
  assert.equal(names(listed(FLEET, '', null)), 'wiki shop db api mail observer');
});

test('the filters combine, whatever the case of the text', () => {
  assert.equal(names(listed(FLEET, ' I ', null)), 'wiki api mail');
  assert.equal(names(listed(FLEET, 'i', 'healthy')), 'api');
});

test('the graph takes the relations of the first services, in either direction, and counts the rest', () => {
  const { shown, all } = relationsOf(FLEET, listed(FLEET, '', null), 1);
  assert.deepEqual([shown.map(({ dependent }) => dependent), all], [['shop'], 2]);
  assert.equal(relationsOf(FLEET, listed(FLEET, 'db', null), 9).shown[0]?.dependent, 'api');
  assert.equal(relationsOf(FLEET, listed(FLEET, 'wiki', null), 9).all, 0);
});
