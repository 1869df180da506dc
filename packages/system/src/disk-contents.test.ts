import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { link, mkdir, mkdtempDisposable, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { type DiskPlace, measureDisks } from './disk-contents.ts';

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
    { kind: 'images', target: null, path: root.path, reportedBytes: 9 * UNIT },
    { kind: 'build-cache', target: null, path: root.path, reportedBytes: null },
    { kind: 'data', target: 'shop', path: at('data') },
    { kind: 'data', target: 'blog', path: at('absent') },
    { kind: 'backups', target: 'shop', path: at('data/backups') },
    { kind: 'backups', target: 'blog', path: at('alias') },
    { kind: 'builds', target: 'shop', path: at('one') },
    { kind: 'builds', target: 'shop', path: at('two') },
    { kind: 'logs', target: 'shop', path: at('access.log') },
    { kind: 'data', target: null, path: root.path },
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
