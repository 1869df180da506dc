import assert from 'node:assert/strict';
import { hash } from 'node:crypto';
import { test } from 'node:test';
import type { HistoryEntryAnswer } from '@idunn/client';
import { checkChain, withNewest } from './chain.ts';

function after(older: HistoryEntryAnswer | null, actor = 'Zoë'): HistoryEntryAnswer {
  const link = { sequence: (older?.sequence ?? 0) + 1, previous: older?.digest ?? `sha256:${'0'.repeat(64)}` };
  const facts = { kind: 'a.b', subject: 'shop', actor, tenant: 'local', atMs: 1.5, body: { b: 1, 10: 2, 9: 'é' } };
  const entry = { schema: 'idunn.history/v1', ...link, ...facts } as const;
  // RFC 8785 by hand: "10" comes before "9".
  const text =
    `{"actor":"${actor}","atMs":1.5,"body":{"10":2,"9":"é","b":1},"kind":"a.b","previous":"${link.previous}",` +
    `"schema":"idunn.history/v1","sequence":${link.sequence},"subject":"shop","tenant":"local"}`;
  return { ...entry, digest: `sha256:${hash('sha256', text)}`, at: '1970-01-01T00:00:00.001Z' };
}
const one = after(null);
const two = after(one);
const three = after(two);
const { subtle } = crypto;

test('only what was checked is counted', async () => {
  assert.deepEqual(await checkChain([three, two, one], subtle), { kind: 'holds', digests: 3, links: 2, gaps: 0 });
  assert.deepEqual(await checkChain([three, one], subtle), { kind: 'holds', digests: 2, links: 0, gaps: 1 });
  assert.deepEqual(await checkChain([three, two], undefined), { kind: 'holds', digests: 0, links: 1, gaps: 0 });
});

test('a changed entry is named, also when its digest was made anew', async () => {
  const changed = await checkChain([three, { ...two, actor: 'eve' }, one], subtle);
  assert.deepEqual(changed, { kind: 'broken', sequence: 2, because: 'does not match its digest' });
  const replaced = await checkChain([three, after(one, 'eve'), one], subtle);
  assert.deepEqual(replaced, { kind: 'broken', sequence: 3, because: 'does not name the entry before it' });
});

test('a new page joins what is held only where the two meet', () => {
  assert.deepEqual(withNewest([two, one], [three, two]), [three, two, one]);
  assert.deepEqual(withNewest([one], [three, two]), [three, two]);
  const restored = after(one, 'after a restore');
  assert.deepEqual(withNewest([three, two, one], [restored, one]), [restored, one]);
});
