import assert from 'node:assert/strict';
import { test } from 'node:test';
import { gapsOf } from './gaps.ts';

test('a Redis that did not save is a gap, and a long freeze is none', () => {
  const flaws = [
    'the containers stood still for 2.0 s',
    'it may lack the latest writes to queue: the disk is too full',
  ];
  assert.deepEqual(gapsOf({ target: 'shop', flaws }, true), [`shop is backed up, but ${flaws[1]}.`]);
});

test('hard links to the live files are a gap until the service has off-site backups', () => {
  const gaps = (liveBytes: number, hasOffsiteBackups: boolean): number =>
    gapsOf({ target: 'shop', flaws: [], linked: { files: 1, bytes: 9e9, root: '/data', liveBytes } }, hasOffsiteBackups)
      .length;
  assert.deepEqual([gaps(9e9, false), gaps(9e9, true), gaps(0, false)], [1, 0, 0]);
});
