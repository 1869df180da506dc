import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readRepository } from './lib/repository.ts';

const BUBBLEWRAP_OPTION = /--(?:ro-bind|dev-bind|remount-ro|unshare-|die-with-parent)/;

test('only the sandbox builder knows the options of bubblewrap', () => {
  const knowing = [...readRepository().files.values()]
    .filter(({ role, literals }) => role === 'product' && literals.some(({ text }) => BUBBLEWRAP_OPTION.test(text)))
    .map(({ path }) => path);
  assert.deepEqual(knowing.toSorted(), [
    'packages/system/src/sandbox/mounts.ts',
    'packages/system/src/sandbox/sandbox.ts',
  ]);
});
