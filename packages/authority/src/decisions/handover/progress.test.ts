import assert from 'node:assert/strict';
import { test } from 'node:test';
import { seen } from '@idunn/kernel';
import { rows } from '../../testing/samples.ts';
import { effectOf } from '../testing/handover.ts';

test('I6: once an intent exists the row says where it stands, whatever phase is recorded', () => {
  assert.equal(effectOf({ rows: seen(rows(5, 'act-new')) }), 'open-channel');
  assert.equal(effectOf({ rows: seen(rows(4, 'act-old')) }), 'hold-route');
});
