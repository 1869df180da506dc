import assert from 'node:assert/strict';
import { mkdir, mkdtemp, rm, utimes, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { isUnchangedSince } from './disk-age.ts';

const BACKUP = { takenAt: '2027-01-05T03:00:00.000Z' };

test('a disk is older than a backup only if no file in it, however deep, was written later', async (t) => {
  const root = await mkdtemp(join(tmpdir(), 'idunn-disk-é'));
  t.after(() => rm(root, { recursive: true }));
  await mkdir(join(root, 'data'));
  await writeFile(join(root, 'data/app.db'), 'rows');
  const writtenAt = (path: string, time: string) => utimes(join(root, path), new Date(time), new Date(time));
  for (const path of ['', 'data', 'data/app.db']) await writtenAt(path, '2027-01-01T00:00Z');
  assert.equal(isUnchangedSince(root, BACKUP), true);

  await writtenAt('data/app.db', '2027-01-05T03:01Z');
  assert.equal(isUnchangedSince(root, BACKUP), false);
  assert.equal(isUnchangedSince(join(root, 'missing'), BACKUP), false);
});
