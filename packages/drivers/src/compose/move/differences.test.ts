import assert from 'node:assert/strict';
import { test } from 'node:test';
import { changedVariables } from './differences.ts';

test('a variable that has lost its value is told from one that has another', () => {
  const old = {
    service: 'web',
    isOneOff: false,
    environment: ['SAME=a$b', 'KEY=k', 'INHERITED=i', 'MODE=old', 'NONE='],
  };
  const environment = { SAME: 'a$$b', KEY: '', INHERITED: null, MODE: 'new', NONE: '', ADDED: 'x' };
  assert.deepEqual(changedVariables([old], { services: { web: { environment } } }), {
    emptied: ['KEY of web', 'INHERITED of web'],
    changed: ['MODE of web'],
  });
});
