import assert from 'node:assert/strict';
import { test } from 'node:test';
import { changedLines } from './again.ts';

test('a difference shows no password', () => {
  const slot = 'PGPASSWORD = "{state-password:db}"';
  for (const line of [
    'DATABASE_URL = { text = "postgres://shop:hunter@2@db/shop", always = true }',
    'DSN = "host=db password=hunter@2 user=shop"',
    'DB_PASSWORD = { text = "hunter@2", always = true }',
  ]) {
    assert.deepEqual(changedLines(line, slot).toSorted(), [`+ ${slot}`, `- ${line.replace('hunter@2', '***')}`]);
  }
});
