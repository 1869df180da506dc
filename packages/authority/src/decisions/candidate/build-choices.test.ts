import assert from 'node:assert/strict';
import { test } from 'node:test';
import { buildChoices } from './build-choices.ts';

const choicesOf = (more: object) =>
  buildChoices({ id: 'tx-1', actor: 'user:root', request: { kind: 'up', ref: null, ...more } }).choices;

test('a plain request chooses nothing, and a promotion only its build', () => {
  const promoted = { from: 'staging', build: 'sha256:1' };
  assert.equal(choicesOf({}), undefined);
  assert.deepEqual(choicesOf({ promoted, noCache: true }), { promoted });
});

test('a request without the cache takes the newest images, and not those that it names', () => {
  const images = { web: 'sha256:1' };
  assert.deepEqual(choicesOf({ images, newState: true }), { images, newState: true });
  assert.deepEqual(choicesOf({ images, noCache: true }), { prebuilt: [], clearCache: 'tx-1' });
});
