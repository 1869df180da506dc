import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Fleet, placesOfAgent } from '@idunn/config';
import { combinationChecks } from './combinations-check.ts';

const bound = (node: string, more: object = {}) => ({
  binding: { node, replicas: 1, workload: { driver: 'process' }, ...more },
});
const details = (bindings: Record<string, object>) =>
  combinationChecks({ bindings: new Map(Object.entries(bindings)) } as Pick<Fleet, 'bindings'>, (machine) =>
    machine === 'desk' ? placesOfAgent('windows') : [],
  ).map(({ detail }) => detail);

test('doctor names the commands that a target’s machine or drivers refuse, and only those that apply', () => {
  const plain = bound('local', { state: {}, route: { driver: 'router' } });
  assert.deepEqual(details({ plain }), []);
  assert.deepEqual(
    details({ plain, web: bound('local', { route: { driver: 'nginx' } }), till: bound('desk', { state: {} }) }),
    ['not available for web: maintenance mode; till: backups and restores, idunn exec'],
  );
});
