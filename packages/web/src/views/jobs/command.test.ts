import assert from 'node:assert/strict';
import { test } from 'node:test';
import { commandIn, commandText } from './command.ts';

test('a command comes back from its field as it was saved', () => {
  for (const command of ['[ -e /x ] && echo "$A"', 'true', ['/app', 'a "b"'], undefined]) {
    assert.deepEqual(commandIn(commandText(command)), command);
  }
});
