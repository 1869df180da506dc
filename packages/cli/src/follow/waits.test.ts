import assert from 'node:assert/strict';
import { test } from 'node:test';
import { styleOf } from '../render/style.ts';
import { waitLines } from './waits.ts';

const PLAIN = styleOf({ variable: () => undefined }, { write: () => undefined, terminal: false, columns: 80 });

test('a long wait shows its deadline, unless it is a rehearsal, which has a shorter one of its own', () => {
  const times = { since: '2026-01-01T00:00:00.000Z', until: '2026-01-01T01:00:00.000Z' };
  const shown = (what: string) => waitLines({ ...times, what, remedy: '' }, Date.parse('2026-01-01T00:01:00Z'), PLAIN);
  assert.deepEqual(shown('the first good reading of its probe'), ['waiting until it is up (at most 59 min more)']);
  assert.deepEqual(shown('the rehearsal on a copy of the state'), ['starting the new version on a copy of the data']);
});
