import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { OutcomeEvent } from '@idunn/client';
import type { Context } from '../context.ts';
import { suggestSharing } from './suggest-sharing.ts';

async function isSuggested(longestHoldMs: number, files?: object, json = false): Promise<boolean> {
  let output = '';
  const client = { status: async () => ({ ok: true, value: { targets: [{ target: 'shop', files }] } }) };
  const context = { client, json, environment: { out: { write: (text: string) => (output += text) } } };
  const event = { target: 'shop', outcome: 'admitted', requests: { longestHoldMs } };
  await suggestSharing(context as unknown as Context, event as OutcomeEvent);
  return output.includes('shared_writers = true');
}

test('up names shared_writers only after a long wait that it could have spared', async () => {
  const files = { sharedWriters: false, canShare: true };
  assert.equal(await isSuggested(2_001, files), true);
  assert.equal(await isSuggested(2_000, files), false);
  assert.equal(await isSuggested(9_000, files, true), false);
  assert.equal(await isSuggested(9_000, { ...files, sharedWriters: true }), false);
  assert.equal(await isSuggested(9_000, { ...files, canShare: false }), false);
  assert.equal(await isSuggested(9_000), false);
});
