import assert from 'node:assert/strict';
import { test } from 'node:test';
import { chooseLimit } from './build-cache.ts';

const GIB = 1_024 ** 3;
const OWN_POLICY = '{ "builder": { "gc": { "enabled": false } } }';

test('the default limit follows the size of the disk', () => {
  const limitOf = (diskBytes: number | null) => chooseLimit({ setting: undefined, dockerSettings: '', diskBytes });
  assert.deepEqual([5 * GIB, 40 * GIB, 900 * GIB, null].map(limitOf), [GIB, 4 * GIB, 20 * GIB, 20 * GIB]);
});

test('Idunn’s setting comes first, and Docker’s own policy before the default', () => {
  const limitOf = (setting: number | false | undefined, dockerSettings: string) =>
    chooseLimit({ setting, dockerSettings, diskBytes: 40 * GIB });
  assert.equal(limitOf(false, ''), null);
  assert.equal(limitOf(0, OWN_POLICY), 0);
  assert.equal(limitOf(undefined, OWN_POLICY), null);
  assert.equal(limitOf(undefined, '{ "builder": { "entitlements": {} } }'), 4 * GIB);
});
