import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { link, mkdir, mkdtempDisposable, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { type DiskPlace, measureDisks, NOT_MEASURED } from './disk-contents.ts';

const UNIT = 262_144;

test('each byte counts once, whether places nest, share a path or share a file', async (t) => {
  await using root = await mkdtempDisposable(join(tmpdir(), 'idunn-disk-'));
  const at = (path: string): string => join(root.path, path);
  for (const file of ['one/a', 'two/b', 'data/db', 'data/backups/c', 'access.log', 'own']) {
    await mkdir(dirname(at(file)), { recursive: true });
    await writeFile(at(file), randomBytes(UNIT));
  }
  await link(at('one/a'), at('two/a'));
  await symlink(at('one'), at('data/outside'));
  await symlink(at('data/backups'), at('alias'));
  const places: DiskPlace[] = [
    { kind: 'images', target: null, path: root.path, reported: { ...NOT_MEASURED, bytes: 9 * UNIT, isPartial: false } },
    { kind: 'build-cache', target: null, path: root.path, reported: NOT_MEASURED },
    { kind: 'data', target: 'shop', path: at('data') },
    { kind: 'data', target: 'blog', path: at('absent') },
    { kind: 'backups', target: 'shop', path: at('data/backups') },
    { kind: 'backups', target: 'blog', path: at('alias') },
    { kind: 'releases', target: 'shop', path: at('one') },
    { kind: 'releases', target: 'shop', path: at('two') },
    { kind: 'logs', target: 'shop', path: at('access.log') },
    { kind: 'other', target: null, path: root.path },
  ];
  const [disk, ...others] = await measureDisks(places, t.signal);
  assert.deepEqual(others, []);
  assert.deepEqual(
    disk?.contents.map(({ kind, target, bytes, isPartial }) => [kind, target, Math.round(bytes / UNIT), isPartial]),
    [
      ['images', null, 9, false],
      ['build-cache', null, 0, true],
      ['data', 'shop', 1, false],
      ['backups', null, 1, false],
      ['builds', 'shop', 2, false],
      ['logs', 'shop', 1, false],
      ['data', null, 1, false],
    ],
  );
  await assert.rejects(measureDisks(places, AbortSignal.abort()));
});

test('a shared file counts for the data, and deleting frees only files that have no name elsewhere', async (t) => {
  await using root = await mkdtempDisposable(join(tmpdir(), 'idunn-disk-'));
  const at = (path: string): string => join(root.path, path);
  const names = [
    ['data/upload', 'snapshot/upload', 'monday/upload'],
    ['snapshot/table', 'tuesday/table'],
    ['snapshot/newest'],
    ['monday/part', 'tuesday/part'],
    ['monday/kept', 'unmeasured/kept'],
  ] as const;
  for (const [first, ...others] of names) {
    for (const name of [first, ...others]) await mkdir(dirname(at(name)), { recursive: true });
    await writeFile(at(first), randomBytes(UNIT));
    for (const name of others) await link(at(first), at(name));
  }
  const places: DiskPlace[] = [
    { kind: 'backups', target: 'shop', path: at('monday') },
    { kind: 'snapshot', target: 'shop', path: at('snapshot') },
    { kind: 'backups', target: 'shop', path: at('tuesday') },
    { kind: 'data', target: 'shop', path: at('data') },
  ];
  const [disk] = await measureDisks(places, t.signal);
  const units = (bytes: number | null): number => Math.round((bytes ?? Number.NaN) / UNIT);
  assert.deepEqual(
    disk?.items.map(({ kind, bytes, ownBytes }) => [kind, units(bytes), units(ownBytes)]),
    [
      ['data', 1, 0],
      ['snapshot', 2, 1],
      ['backups', 2, 1],
    ],
  );
  assert.deepEqual(
    disk?.contents.map(({ kind, bytes }) => `${kind} ${units(bytes)}`),
    ['data 3', 'backups 2'],
  );
});
