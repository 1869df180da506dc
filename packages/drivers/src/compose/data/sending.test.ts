import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ok } from '@idunn/kernel';
import { copyStopped } from './sending.ts';

const COPY = { bytes: 1, linkedBytes: 0, entries: 1, frozenMs: 0, notes: [], wasLive: false };
const copyWith = (whyTorn: string | null) => copyStopped({ catchUp: async () => ok({ ...COPY, whyTorn }) });

test('a move takes no last copy during which a container has started', async () => {
  assert.match(JSON.stringify(await copyWith('db started during the copy')), /backup-failed.*db started/);
  assert.equal((await copyWith(null)).ok, true);
});
