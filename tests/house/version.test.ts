import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { datedChangelog, isOlder, versionedFiles } from '../../scripts/lib/version.mjs';
import { ROOT } from './lib/repository.ts';

const read = (path: string): string => readFileSync(join(ROOT, path), 'utf8');
const { version } = JSON.parse(read('package.json')) as { version: string };
const changedBy = (to: string): string[] =>
  versionedFiles(ROOT, to).flatMap(([file, text]) => (text === read(file) ? [] : file));

test('every manifest and the lock have the version of package.json, and a release changes them all', () => {
  assert.deepEqual(changedBy(version), []);
  assert.equal(changedBy('99.0.0').length, versionedFiles(ROOT, version).length);
  const lock = JSON.parse(new Map(versionedFiles(ROOT, '99.0.0')).get('package-lock.json') ?? '') as {
    packages: Record<string, { version?: string }>;
  };
  for (const [path, entry] of Object.entries(lock.packages)) {
    assert.equal(entry.version === '99.0.0', !path.includes('node_modules/'), path);
  }
});

test('a release dates the newest section of the changelog, and only one that waits for it', () => {
  const today = new Date(2027, 0, 5);
  for (const heading of ['Unreleased', '0.3.0']) {
    assert.equal(
      datedChangelog(`## ${heading}\n## 0.2.0, old`, '0.3.0', today),
      '## 0.3.0, 5 January 2027\n## 0.2.0, old',
    );
  }
  assert.throws(() => datedChangelog('## 0.2.0, old\n## Unreleased', '0.3.0', today), /must begin with/);
  assert.deepEqual(
    [isOlder('0.9.0', '0.10.0'), isOlder('0.10.0', '0.9.0'), isOlder(version, version)],
    [true, false, false],
  );
});
