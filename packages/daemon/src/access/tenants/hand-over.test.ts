import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Binding } from '@idunn/config';
import { type HistoryEntry, questionsOf } from '@idunn/kernel';
import { TENANT_LEFT, whyNotHandedOver } from './hand-over.ts';

const removal = (transaction: string, name: string | null, request: object = {}) => [
  { kind: 'command.accepted', body: { transaction, request: { kind: 'remove', ...request } } },
  { body: { transaction, phase: 'removing' } },
  ...(name === null ? [] : [{ kind: TENANT_LEFT, body: { name } }]),
  { body: { transaction, phase: 'removing' } },
];

async function asked(entries: readonly object[], more: object = {}): Promise<string> {
  const binding = { target: 'shop', tenant: 'beta', state: {}, ...more } as Binding;
  const why = await whyNotHandedOver({ history: async () => entries as HistoryEntry[] }, binding);
  return questionsOf(why)
    .map(({ consent }) => consent)
    .join();
}

test('a tenant gets what somebody else’s removed service has left only by consent', async () => {
  for (const entries of [
    removal('tx-1', 'acme'),
    removal('tx-1', null),
    removal('tx-1', 'acme', { deleteState: true, keepSecrets: true }),
    [...removal('tx-1', 'beta'), ...removal('tx-2', null)],
  ]) {
    assert.equal(await asked(entries), 'hand-over:beta');
    assert.equal(await asked(entries, { accept: ['hand-over:beta'] }), '');
    assert.equal(await asked(entries, { tenant: undefined }), '');
  }
  for (const entries of [[], removal('tx-1', 'beta'), removal('tx-1', 'acme', { deleteState: true })])
    assert.equal(await asked(entries), '');
});
