import assert from 'node:assert/strict';
import { test } from 'node:test';
import { servicesNeeded } from './other-member.ts';

test('only a command that means the same on every member may go to another', () => {
  assert.deepEqual(servicesNeeded('region ended', ['web1'], undefined), []);
  assert.deepEqual(servicesNeeded('region leave', ['web1'], undefined), []);
  assert.deepEqual(servicesNeeded('env set', ['shop', 'A=1'], 'shop'), ['shop']);
  assert.deepEqual(servicesNeeded('up', ['shop', 'blog'], 'shop'), ['shop', 'blog']);
  assert.equal(servicesNeeded('region dismiss', ['shop'], 'shop'), null);
  for (const command of ['region leave', 'offsite init', 'machine add', 'up']) {
    assert.equal(servicesNeeded(command, [], undefined), null, command);
  }
});
