import assert from 'node:assert/strict';
import { test } from 'node:test';
import { OMISSIONS, serverOf } from '@idunn/kernel/state-files';
import { gapsOf, unacceptedFlaws } from './gaps.ts';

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

test('a torn copy, and a missing image or file are gaps, and a socket or a busy log is none', () => {
  const serious = [
    'it may not be of one instant: db started during the copy',
    'it lacks the image shop, which no registry has: the disk is full',
    'a/b… is left out: its path is too long',
    'old.db is a damaged database',
  ];
  const losses = [
    { kind: 'damaged', text: 'old.db is a damaged database' },
    { kind: 'changing', text: 'app.log kept changing while it was copied' },
  ] as const;
  const flaws = [...serious, losses[1].text, 'app.sock is left out: it is a socket, fifo or device'];
  assert.deepEqual(
    gapsOf({ target: 'shop', flaws, losses: [...losses] }, true),
    serious.map((flaw) => `shop is backed up, but ${flaw}.`),
  );
});

test('a value that the dump does not hold exactly is a gap, and a broken view is none', () => {
  const warnings = ['A restore cannot bring back the history of the table prices.', 'The view top is broken.'];
  assert.deepEqual(gapsOf({ target: 'shop', flaws: [], warnings }, true), [
    `shop is backed up, but not exactly. ${warnings[0]}`,
  ]);
});

test('D2: data outside a recipe’s stores and a running server’s files are gaps until their paths are accepted', () => {
  const flaws = [
    `shop.db ${OMISSIONS.undeclared}`,
    `uploads ${OMISSIONS.undeclared}`,
    `files/photos (to /mnt/photos) ${OMISSIONS.linkToData}`,
    `data/db ${serverOf('mongod.lock', 1)}`,
    `files/theme (to /app/theme) ${OMISSIONS.linkOut}`,
  ];
  const paths = (...accept: string[]) =>
    gapsOf({ target: 'shop', flaws: unacceptedFlaws(flaws, accept) }, true).map((gap) => /but (\S+)/.exec(gap)?.[1]);
  assert.deepEqual(paths(), ['shop.db', 'uploads', 'files/photos', 'data/db']);
  assert.deepEqual(paths('no-backup:shop', 'no-backup:uploads', 'no-backup:data'), ['shop.db', 'files/photos']);
});
