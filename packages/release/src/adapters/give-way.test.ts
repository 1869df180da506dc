import assert from 'node:assert/strict';
import { test } from 'node:test';
import { giveWay } from './give-way.ts';

test('the event loop turns every few entries, however many trees are handled at once', async () => {
  let [handled, atLastTurn, longest] = [0, 0, 0];
  const watch = (): void => {
    longest = Math.max(longest, handled - atLastTurn);
    atLastTurn = handled;
    if (handled < 1_000) setImmediate(watch);
  };
  setImmediate(watch);
  const tree = async (): Promise<void> => {
    for (let entry = 0; entry < 250; entry += 1) {
      await giveWay();
      handled += 1;
    }
  };
  await Promise.all([tree(), tree(), tree(), tree()]);
  assert.ok(longest > 0 && longest <= 12, `${longest} entries in one turn`);
});
