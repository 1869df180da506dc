import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isLong } from './effects.ts';

test('I1, I3: a decision may overtake a build, but no effect that moves a permission or a process', () => {
  const kinds = ['seal', 'swap', 'grant', 'publish-route', 'start', 'end-process'] as const;
  assert.deepEqual(kinds.filter(isLong), ['seal']);
});
