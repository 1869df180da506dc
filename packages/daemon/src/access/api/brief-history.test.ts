import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { HistoryEntry } from '@idunn/kernel';
import { historyPage } from './brief-history.ts';

test('brief pages miss nothing among the runs of a frequent job', async () => {
  const changes = [30_000, 29_999, 29_000, 7];
  const all = Array.from({ length: 30_000 }, (_, index) => {
    const sequence = 30_000 - index;
    const kind = changes.includes(sequence) ? 'secret.set' : 'job.ended';
    return {
      sequence,
      kind,
      subject: 'notes',
      actor: 'schedule',
      body: { outcome: 'succeeded' },
    } as unknown as HistoryEntry;
  });
  const history = async ({ before = Infinity, limit = 0 }) =>
    all.filter(({ sequence }) => sequence < before).slice(0, limit);
  const pages: number[][] = [];
  for (let before: number | null | undefined = 40_000; before;) {
    const { entries, next } = await historyPage({ history }, { brief: 'true', limit: 2, before });
    pages.push(entries.map(({ sequence }) => sequence));
    before = next;
  }
  assert.deepEqual(pages, [[30_000, 29_999], [29_000], [7]]);
});
