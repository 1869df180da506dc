import assert from 'node:assert/strict';
import { test } from 'node:test';
import { whyNoForwarding } from './obstacles.ts';

test('a move that must forward is refused if it cannot, and any other goes on', () => {
  const move = { members: [], unforwarded: ['The agent of raven is too old.'] };
  assert.match(JSON.stringify(whyNoForwarding({ ...move, needsForwarding: true })), /too old.*--forward-to/);
  assert.equal(whyNoForwarding(move), null);
});
