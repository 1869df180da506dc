import assert from 'node:assert/strict';
import { test } from 'node:test';
import { namesFor } from './accounts.ts';

test('every target has user names that useradd takes, and that are not Idunn’s own', () => {
  assert.deepEqual(namesFor('/fleet', 'shop')[0], ['idunn-shop', 'idunn-shop-2']);
  for (const target of ['reader', 'steps', 'x'.repeat(63)]) {
    const [pair, ...others] = namesFor('/fleet', target);
    assert.deepEqual(others, []);
    assert.match(pair?.[1] ?? '', /^(?=.{1,32}$)idunn-\w+-[0-9a-f]{6}-2$/);
    assert.notDeepEqual(namesFor('/other', target)[0], pair);
  }
});
