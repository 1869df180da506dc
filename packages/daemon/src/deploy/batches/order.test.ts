import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ok } from '@idunn/kernel';
import { type Ordering, pinnedOrder } from './order.ts';

const HOUR_MS = 3_600_000;

/** The code that refuses two judged stages of half an hour each; `null` if they are taken. */
async function refusalOf({ dueMs = 1, latenessMs = HOUR_MS, changes = ['source'], rollout = {} }) {
  const stages = [5, 50].map((share) => ({ share, windowMs: HOUR_MS / 2 }));
  const targets = [{ target: 'web', ref: null }];
  const parts = {
    plan: async () => ok({ target: 'web', source: { commit: 'c'.repeat(40), authorization: null } }),
    policyOf: async () => ({ rollout: { stages, pass: { success: 0.99 }, shareOf: 'clients', ...rollout } }),
    compared: async () => ({ difference: { down: false, changes } }),
    batchSettings: () => ({ latenessMs }),
    graph: { orderUp: async () => ok({ targets, reused: [] }) },
  } as unknown as Ordering;
  const order = await pinnedOrder(parts, targets, new AbortController().signal, dueMs);
  return order.ok ? null : order.refusal.code;
}

test('a schedule is refused if the judged stages of a target cannot end within its lateness', async () => {
  assert.equal(await refusalOf({}), 'schedule-time-invalid');
  assert.equal(await refusalOf({ latenessMs: 2 * HOUR_MS }), null);
});

test('long stages refuse no preview, and no target that is unchanged, new, or moved by hand', async () => {
  assert.equal(await refusalOf({ dueMs: 0 }), null);
  assert.equal(await refusalOf({ changes: [] }), null);
  assert.equal(await refusalOf({ rollout: { shareOf: null } }), null);
  assert.equal(await refusalOf({ rollout: { pass: null } }), null);
});
