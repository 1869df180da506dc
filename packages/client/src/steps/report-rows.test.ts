import assert from 'node:assert/strict';
import { test } from 'node:test';
import { reportRows } from './report-rows.ts';

test('a report leads with what has a finding, and then with what changed', () => {
  const page = { isLoggedIn: false, before: 200, after: 200 };
  const count = { place: 'db', unit: 'rows' } as const;
  const { pages, counts } = reportRows({
    summary: '',
    verdict: 'stopped',
    findings: [],
    pages: [
      { ...page, path: '/' },
      { ...page, path: '/old', after: 301 },
      { ...page, path: '/orders', website: 'api', isLoggedIn: true, after: null, rule: 'logged-in' },
    ],
    counts: [
      { ...count, name: 'users', before: 1, after: 1 },
      { ...count, name: 'events', before: 1_200_000, after: null, isEstimate: true, rule: 'data' },
    ],
  });
  const lines = [...pages, ...counts].map((row) => Object.values(row).join(' | '));
  assert.deepEqual(lines, [
    '/orders | api, logged in | 200 | no answer | flagged',
    '/old | without a login | 200 | 301 | changed',
    '/ | without a login | 200 | 200 | same',
    'events | db | about 1,200,000 rows | not there | flagged',
    'users | db | 1 row | 1 row | same',
  ]);
});
