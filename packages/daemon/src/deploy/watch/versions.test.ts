import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { LoggedRequest } from './pages.ts';
import type { ServedVersion } from './record.ts';
import { versionAt } from './testing/bench.ts';
import { judgeVersions, versionToRetain, withNextVersion } from './versions.ts';

/** Each step is a name, a verdict and perhaps `back`, and lasts a second. */
function after(...steps: readonly string[]): readonly ServedVersion[] {
  let versions: ServedVersion[] = [];
  for (const [at, step] of steps.entries()) {
    const [name = '', verdict = 'unproven', back] = step.split(' ');
    const next = { ...versionAt(name, at * 1_000), verdict } as ServedVersion;
    versions = withNextVersion(versions, next, { switchMs: next.sinceMs, isRollback: back !== undefined });
  }
  return versions;
}

const visits = (atMs: number, status: number): LoggedRequest[] =>
  Array.from({ length: 20 }, () => ({
    atMs,
    status,
    client: 'c',
    method: 'GET',
    host: '',
    path: '/',
    bytes: 0,
    durationMs: 0,
  }));

test('the last good version outlasts any number of bad ones', () => {
  const versions = after('a good', ...Array.from({ length: 100 }, (_, at) => `b${at} bad`));
  assert.equal(versionToRetain(versions)?.revision, 'a');
  assert.ok(versions.length < 40);
});

test('a version that a person has rolled back, or that failed later, is not good', () => {
  assert.equal(versionToRetain(after('a good', 'b good', 'a unproven back', 'c bad'))?.revision, 'a');
  assert.equal(versionToRetain(after('a good', 'b good', 'b bad', 'c bad'))?.revision, 'a');
});

test('the good version stays the measure when the log has lost its requests', () => {
  const { earlier } = judgeVersions(after('a', 'b', 'c').slice(1), visits(0, 200));
  const later = judgeVersions(earlier, visits(1_000, 500));
  assert.deepEqual(
    later.earlier.map(({ verdict }) => verdict),
    ['bad', 'good'],
  );
  assert.deepEqual(later.normal.get('GET /'), { bad: 0, of: 20 });
});

test('an outage that has ended does not make a version bad', () => {
  const log = [...visits(0, 200), ...visits(1_000, 503), ...visits(1_500, 200)];
  assert.equal(judgeVersions(after('a', 'b', 'c').slice(1), log).earlier[0]?.verdict, 'good');
});
