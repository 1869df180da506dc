import assert from 'node:assert/strict';
import { test } from 'node:test';
import { changedVariables } from './differences.ts';

test('a variable that is empty, changed or gone is found, unless the image or a platform had set it', () => {
  const given = ['SAME=a$b', 'KEY=k', 'INHERITED=i', 'MODE=old', 'PIN=1=2', 'NONE='];
  const old = { environment: [...given, 'PATH=/bin', 'COOLIFY_URL=x'], ofImage: ['PATH=/bin', 'MODE=default'] };
  const environment = { SAME: 'a$$b', KEY: '', INHERITED: null, MODE: 'new', ADDED: 'x' };
  assert.deepEqual(changedVariables(old, { environment }), ['KEY', 'INHERITED', 'MODE', 'PIN']);
});
