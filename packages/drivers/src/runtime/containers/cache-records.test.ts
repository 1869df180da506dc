import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type BuildCache, cacheRecordSchema, excessOf, judgeCache } from './cache-records.ts';

const record = (ID: string, Size: number, day: number, parent?: string, more: object = {}) =>
  cacheRecordSchema.parse({ ID, Size, CreatedAt: `2026-01-0${day}`, ' Parents': parent ? [parent] : null, ...more });
const deleted = (cache: BuildCache, keepBytes: number): string[] => excessOf(cache, keepBytes).map(({ id }) => id);

test('the least recently used records go first, and a parent is as recent as its newest child', () => {
  const records = [
    record('packages', 100, 1),
    record('old-app', 10, 2, 'packages'),
    record('other', 10, 3),
    record('new-app', 10, 1, 'packages', { LastUsedAt: '2026-01-04' }),
  ];
  const cache = judgeCache(records, false);
  assert.deepEqual(deleted(cache, 130), []);
  assert.deepEqual(deleted(cache, 110), ['old-app', 'other']);
  assert.deepEqual(deleted(cache, 0), ['old-app', 'other', 'new-app', 'packages']);
});

test('what an image has or a build uses stays, with its parents', () => {
  const records = [
    record('base', 1, 1),
    record('building', 2, 2, 'base', { InUse: true }),
    record('image', 4, 1, undefined, { Shared: true }),
    record('syntax', 8, 1, undefined, { Type: 'frontend' }),
    record('mount', 16, 1, undefined, { Type: 'exec.cachemount' }),
  ];
  const cache = judgeCache(records, false);
  assert.deepEqual([cache.bytes, deleted(cache, 0)], [27, ['mount']]);
});

test('with containerd, a stage without a blob counts although Docker calls it shared', () => {
  const records = [
    record('base', 4_096, 1, undefined, { Shared: true }),
    record('stage', 8_192, 1, 'base', { Shared: true }),
    record('layer', 4_187, 1, 'base', { Shared: true }),
  ];
  assert.deepEqual(deleted(judgeCache(records, true), 0), ['stage']);
  assert.deepEqual(deleted(judgeCache(records, false), 0), []);
});
