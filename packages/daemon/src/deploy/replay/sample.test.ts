import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { AccessRecord } from '@idunn/drivers';
import { chooseSample, countVisits, SAMPLE_LIMITS } from './sample.ts';

const GOOD = { atMs: 0, client: '::1', method: 'GET', host: 'shop.example', status: 200, bytes: 10, durationMs: 1 };
const visit = (path: string, more = {}): AccessRecord => ({ ...GOOD, path, ...more });
const many = (pathOf: (n: number) => string) => Array.from({ length: 900 }, (_, n) => visit(pathOf(n)));
const paths = (log: AccessRecord[], skipped: string[] = []) =>
  chooseSample(countVisits(log), skipped).map(({ path }) => path);

test('no large family of paths crowds out a rare page', () => {
  const rare = ['/about', '/items/new', '/items/7/edit', '/api/v1/orders'];
  const sample = paths([
    ...rare.map((path) => visit(path)),
    ...many((n) => `/items/${n}`),
    ...many((n) => `/blog/on-topic-${n}`),
    ...many((n) => `/chunk${n}.js`),
    ...many((n) => `/api/v1/users/user${n}`),
  ]);
  assert.equal(sample.length, SAMPLE_LIMITS.requests);
  for (const path of rare) assert.ok(sample.slice(0, 20).includes(path), path);
  assert.equal(sample.filter((path) => /^\/items\/\d+$/.test(path)).length, SAMPLE_LIMITS.ofOneShape);
});

test('only short reads that went well are chosen, each once', () => {
  const others = [
    { method: 'POST' },
    { status: 101 },
    { status: 404 },
    { status: 500 },
    { bytes: 1e9 },
    { durationMs: 6e4 },
  ];
  const log = [
    ...others.map((more) => visit('/other', more)),
    ...[{}, { status: 302 }, { method: 'HEAD' }].map((more) => visit('/page', more)),
    visit('/caf\xe9'),
    visit('http://elsewhere.example/'),
    { atMs: 0, dropped: 3 },
  ];
  assert.deepEqual(chooseSample(countVisits(log), []), [visit('/page')]);
});

test('the operator skips a path, or all below one', () => {
  const log = ['/a', '/ab', '/b/1', '/c'].map((path) => visit(path));
  assert.deepEqual(paths(log, ['/a', '/b/*']).toSorted(), ['/ab', '/c']);
});

test('a busy website does not crowd out a quiet one, also where both have the same path', () => {
  const api = ['/', '/v1/books', '/v1/orders', '/v1/users'].map((path) => visit(path, { website: 'api' }));
  const sample = chooseSample(countVisits([...many((n) => `/page-${n}`), visit('/'), ...api]), []);
  assert.equal(sample.length, SAMPLE_LIMITS.requests);
  assert.deepEqual(new Set(sample.slice(0, 8).filter(({ website }) => website === 'api')), new Set(api));
});
