import assert from 'node:assert/strict';
import { test } from 'node:test';
import { hasRoomForClient } from './servers.ts';

const MIB = 1_024 ** 2;

test('no shell is started beside a MongoDB that is close to its memory limit', () => {
  const tight = { memoryBytes: 300 * MIB, limitBytes: 512 * MIB };
  assert.equal(hasRoomForClient('mongodb', tight), false);
  assert.equal(hasRoomForClient('mongodb', { ...tight, limitBytes: 2_048 * MIB }), true);
  assert.equal(hasRoomForClient('postgres', tight), true);
});
