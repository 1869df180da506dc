import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { PlaceReading } from '@idunn/stores/counts';
import { judgeRows } from './of-backup.ts';

const shop = (...counts: number[]): PlaceReading => ({
  kind: 'server',
  root: 'db',
  path: 'shop',
  sizes: counts.map((count, at) => ({ name: `table${at}`, count })),
});

test('the rows of all databases are counted, and may differ from the recorded ones', () => {
  const sqlite: PlaceReading = {
    kind: 'sqlite',
    root: 'data',
    path: 'a.db',
    sizes: [{ name: 'a', count: 9, estimate: 20 }],
  };
  assert.deepEqual(judgeRows({ 'db/shop': 5 }, [shop(4, 0), sqlite]), {
    tables: 3,
    rows: 24,
    emptied: [],
    uncounted: [],
  });
});

test('a database that had rows must have some, also if its server has begun anew', () => {
  for (const found of [[shop(0, 0)], []])
    assert.deepEqual(judgeRows({ 'db/shop': 5, 'db/new': 0 }, found).emptied, ['db/shop']);
});

test('a server that cannot be counted is named, and not taken for empty', () => {
  const { emptied, uncounted } = judgeRows({ 'db/shop': 5 }, [{ kind: 'server', root: 'db', path: '', sizes: null }]);
  assert.deepEqual([emptied, uncounted], [[], ['db']]);
});
