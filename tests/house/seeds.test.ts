import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readRepository } from './lib/repository.ts';

// Without a seed, the same commit passes in one run and fails in the next.
test('every file with property-based tests fixes its seed', () => {
  const files = [...readRepository().files.values()].filter(({ code }) => /\bfc\.assert\(/.test(code));
  assert.ok(files.length > 0);
  assert.deepEqual(
    files.filter(({ code }) => !/\bseed\b/.test(code)).map(({ path }) => path),
    [],
  );
});
