import assert from 'node:assert/strict';
import { test } from 'node:test';
import { inSlices } from './in-slices.ts';

test('every target is read, in order, and never all of a large fleet at once', async () => {
  const targets = Array.from({ length: 1_001 }, (_, at) => `shop-${at}`);
  let [open, most] = [0, 0];
  const read = await inSlices(targets, async (target) => {
    most = Math.max(most, ++open);
    await Promise.resolve();
    open -= 1;
    return target;
  });
  assert.deepEqual([read, most], [targets, 250]);
});
