import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { removeTree } from '@idunn/kernel/ownership';
import { placesOfData } from '../../runtime/containers/written.ts';
import { surplusOf } from './kept-sets.ts';
import { changesIn, layersIn } from './layer.ts';

test('the writable layer names data, but no caches, mounts, shell histories or targets of links', async (t) => {
  const top = mkdtempSync(join(tmpdir(), 'idunn-layer-'));
  t.after(() => removeTree(top));
  const files = {
    'lower/app/public/index.html': 'x',
    'lower/root/.profile': 'x',
    'upper/app/public/avatar.png': 'x',
    'upper/app/uploads/2030/a.png': 'x',
    'upper/app/uploads/2030/b.png': 'x',
    'upper/app/shop.db': 'x',
    'upper/app/mounted.conf': '',
    'upper/app/.cache/page': 'x',
    'upper/root/.psql_history': 'x',
    'upper/tmp/scratch': 'x',
    'upper/app/public/copied.conf': 'x',
    'upper/root/copied.conf': 'x',
  };
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(top, path)), { recursive: true });
    writeFileSync(join(top, path), text);
  }
  mkdirSync(join(top, 'upper/srv/volume'), { recursive: true });
  symlinkSync(join(top, 'lower'), join(top, 'upper/link'));
  const mounts = ['/srv/volume', '/root/copied.conf', '/app/public/copied.conf'];
  const changes = await changesIn([join(top, 'upper'), join(top, 'lower')], mounts);
  assert.deepEqual(placesOfData(changes, mounts, '/app'), ['/app/public', '/app/shop.db', '/app/uploads']);
});

test('a running container’s mount tells its layers', () => {
  const root = '9 8 0:5 / / rw - overlay overlay rw,lowerdir=/s/2/fs:/s/1/fs,upperdir=/s/3/fs,workdir=/s/3/work';
  assert.deepEqual(layersIn(`${root}\n10 9 0:6 / /proc rw - proc proc rw`), ['/s/3/fs', '/s/2/fs', '/s/1/fs']);
  assert.deepEqual(layersIn('9 8 0:5 /sub / rw - btrfs /dev/sda rw'), []);
});

test('saved files give way to newer ones, except those of the container that ran longest', () => {
  const kept = [5, 900, 7, 1, 2].map((ranMs, atMs) => ({
    service: 'web',
    places: [],
    whole: [],
    files: `${atMs}`,
    atMs,
    ranMs,
  }));
  assert.deepEqual(
    surplusOf(kept).map(({ files }) => files),
    ['2', '0'],
  );
});
