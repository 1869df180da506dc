import assert from 'node:assert/strict';
import { test } from 'node:test';
import { digestBytes } from '@idunn/kernel';
import type { Plan } from '../model/plan.ts';
import { examplePlan } from '../testing/documents.ts';
import { planChanges } from './difference.ts';

const PLAN = examplePlan();
const changes = (more: Partial<Plan>): unknown[] =>
  planChanges(PLAN, { ...PLAN, ...more }).map(({ setting, before, after }) => [setting, before, after]);

test('commit, environment and route are told by name, with both values', () => {
  assert.ok(PLAN.route !== null);
  const environment = { ...PLAN.launch.environment, LOG_LEVEL: { literal: 'debug' }, slot: { slot: 'state-root' } };
  const { listen } = PLAN.route;
  const told = changes({
    bindingDigest: digestBytes('edited'),
    source: { ...PLAN.source, commit: 'abc', tree: 'def' },
    launch: { ...PLAN.launch, environment },
    route: { ...PLAN.route, listen: { host: '0.0.0.0', port: 80 } },
  });
  assert.deepEqual(told, [
    ['commit', PLAN.source.commit, 'abc'],
    ['environment.LOG_LEVEL', 'info', 'debug'],
    ['environment.slot', null, '{state-root}'],
    ['route.listen', `${listen.host}:${listen.port}`, '0.0.0.0:80'],
  ]);
});

test('how the commit was chosen is no difference; an edit of the binding that changes no setting is one', () => {
  assert.deepEqual(changes({ source: { ...PLAN.source, selection: 'pinned-object' } }), []);
  const edited = digestBytes('a comment');
  assert.deepEqual(changes({ bindingDigest: edited }), [['binding', PLAN.bindingDigest, edited]]);
});

test('F30: a value that moves into a secret is not shown on its way out', () => {
  const { LOG_LEVEL: _, ...environment } = PLAN.launch.environment;
  const secrets = [...PLAN.launch.secrets, { name: 'level', storedFor: 'ghostlight', variables: ['LOG_LEVEL'] }];
  assert.deepEqual(changes({ launch: { ...PLAN.launch, environment, secrets } }), [
    ['secret.level.storedFor', null, 'ghostlight'],
    ['secret.level.variables', null, 'LOG_LEVEL'],
    ['environment.LOG_LEVEL', '(not shown)', null],
  ]);
});
