import assert from 'node:assert/strict';
import { test } from 'node:test';
import { settingsIn } from './file-settings.ts';

test('a line of a .env that could mean two things has no value, and the other lines keep theirs', () => {
  const file = Buffer.from('A="one"\nB=$A/x\nC=a#b\nD=two # why\n');
  const read = (format?: 'systemd'): unknown =>
    settingsIn(file, format).map(([, { value, unread }]) => unread?.slice(0, 6) ?? value);
  assert.deepEqual(read(), ['one', 'line 2', 'line 3', 'two']);
  assert.deepEqual(read('systemd'), ['one', '$A/x', 'a#b', 'two # why']);
});
