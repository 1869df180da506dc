import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { BatchAnswer, DependencyStatus, TargetHealth, TargetStatus } from '@idunn/client';
import { appsOf, nameInside } from './apps.ts';
import { type Ahead, aheadIn, listed, relationsOf } from './order.ts';

const service = (target: string, health: TargetHealth, more: Partial<TargetStatus> = {}) =>
  ({ target, health, incidents: [], freezes: [], hold: null, ...more }) as TargetStatus;
const frozen = (whom: string) => ({
  freezes: [{ by: '', reason: '', since: '', clearedBy: `idunn freeze clear ${whom}` }],
});
const needs = (provider: string) => ({
  dependencies: [{ provider, kind: 'required', ready: true } as DependencyStatus],
});
const names = (targets: readonly TargetStatus[]) => targets.map(({ target }) => target).join(' ');
const shownOf = (targets: readonly TargetStatus[], ahead: Ahead, text: string, health: string | null) =>
  listed(appsOf(targets), ahead, text, health).map(({ status }) => status);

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
  assert.equal(names(shownOf(FLEET, NONE, '', null)), 'wiki shop db api mail observer');
});

test('a healthy service whose provider is not Ready stands before the other healthy ones', () => {
  const lacking = service('shop', 'healthy', { dependencies: [{ ready: false } as DependencyStatus] });
  assert.equal(names(shownOf([service('api', 'healthy'), lacking], NONE, '', null)), 'shop api');
});

test('the filters combine, whatever the case of the text', () => {
  assert.equal(names(shownOf(FLEET, NONE, ' I ', null)), 'wiki api mail');
  assert.equal(names(shownOf(FLEET, NONE, 'i', 'healthy')), 'api');
});

test('the graph takes the relations of the first services, in either direction, and counts the rest', () => {
  const { shown, all } = relationsOf(FLEET, NONE, shownOf(FLEET, NONE, '', null), 1);
  assert.deepEqual([shown.map(({ dependent }) => dependent), all], [['shop'], 2]);
  assert.equal(relationsOf(FLEET, NONE, shownOf(FLEET, NONE, 'db', null), 9).shown[0]?.dependent, 'api');
  assert.equal(relationsOf(FLEET, NONE, shownOf(FLEET, NONE, 'wiki', null), 9).all, 0);
});

test('a service whose turn in a batch has not come stands with the trouble, and points to those that go first', () => {
  const targets = [
    { target: 'db', kind: 'up', state: 'ended', after: [] },
    { target: 'shop', kind: 'up', state: 'running', after: [] },
    { target: 'mail', kind: 'up', state: 'waiting', after: ['db', 'shop'] },
  ];
  const ahead = aheadIn([{ state: 'running', targets } as BatchAnswer]);
  assert.equal(names(shownOf(FLEET, ahead, '', null)), 'wiki shop db mail api observer');
  const { shown } = relationsOf(FLEET, ahead, shownOf(FLEET, ahead, 'mail', null), 9);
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
  assert.equal(names(shownOf(fleet, NONE, '', null)), 'wiki api mail');
});

const APPS = [
  service('blog', 'healthy'),
  service('blog-fix-0a1b2c', 'healthy', { previewOf: 'blog' }),
  service('blog-fix-0a1b2c-redis', 'unhealthy', { previewOf: 'blog', partOf: 'blog-fix-0a1b2c' }),
  service('lone', 'healthy', { partOf: 'unseen' }),
  service('queue', 'down', { partOf: 'shop' }),
  service('shop', 'healthy', needs('queue')),
];

test('the trouble of a part shows on its app, and that of a preview only on the preview', () => {
  const apps = listed(appsOf(APPS), NONE, '', null);
  assert.equal(
    apps.map((app) => `${app.status.target} ${app.health}`).join(),
    'shop degraded,blog healthy,lone healthy',
  );
  assert.equal(apps[1]?.previews.map((one) => `${nameInside('blog', one)} ${one.health}`).join(), 'fix degraded');
});

test('the name of a part finds its app, and the graph leaves out what an app needs of its own parts', () => {
  assert.equal(names(shownOf(APPS, NONE, 'queue', null)), 'shop');
  assert.equal(relationsOf(APPS, NONE, APPS, 9).all, 0);
});
