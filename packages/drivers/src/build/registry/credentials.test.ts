import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ok } from '@idunn/kernel';
import { readLogin } from './credentials.ts';

test('a token loses the line break at its end', async () => {
  const secretStore = { read: () => Promise.resolve(ok(Buffer.from('sesame\n'))) };
  const sources = { secretStore } as unknown as Parameters<typeof readLogin>[1];
  assert.deepEqual(
    await readLogin({ user: 'bob', secret: { name: 't', storedFor: 'wiki' } }, sources),
    ok('bob:sesame'),
  );
});
