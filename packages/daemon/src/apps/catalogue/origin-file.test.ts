import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DEFAULT_CATALOGUE } from '@idunn/config';
import { mayBeNewer } from './origin-file.ts';

test('the tested commit is no update for a template that was taken from the branch after it', () => {
  const { origin, commit, committedAt } = DEFAULT_CATALOGUE;
  const base = { app: 'coolify/ghost', origin, commit: '1'.repeat(40), text: '' };
  const [before, after] = [Date.parse(committedAt) - 1, Date.parse(committedAt) + 1];
  assert.equal(mayBeNewer(base, after, commit), true);
  assert.equal(mayBeNewer(base, before, commit), false);
  assert.equal(mayBeNewer({ ...base, isTested: true }, after, commit), false);
  assert.equal(mayBeNewer(base, after, '2'.repeat(40)), false);
});
