import assert from 'node:assert/strict';
import { test } from 'node:test';
import { placesOfData } from './written.ts';

const places = (diff: string): string[] =>
  placesOfData(
    diff.split(' ').map((word) => ({ Path: word.slice(1), Kind: 'CAD'.indexOf(word[0] ?? '') })),
    ['/srv/state/data', '/.idunn/log'],
    '/app',
  );

test('mounts, caches, logs and deleted files are no data', () => {
  assert.deepEqual(places('A/srv A/srv/state A/srv/state/data A/.idunn A/.idunn/log C/etc A/etc/hosts'), []);
  assert.deepEqual(places('C/app A/app/.cache A/app/.cache/x A/app/out.log D/app/old C/var C/var/log A/var/log/x'), []);
});

test('data is named by the directory that could be a store', () => {
  assert.deepEqual(places('C/app A/app/media A/app/media/2026 A/app/media/2026/a A/app/media/b'), ['/app/media']);
  assert.deepEqual(places('C/app C/app/public C/app/public/up A/app/public/up/a.png'), ['/app/public/up']);
  assert.deepEqual(places('C/app C/app/notes.db A/srv A/srv/own A/srv/own/a'), ['/app/notes.db', '/srv/own']);
});
