import assert from 'node:assert/strict';
import {
  chownSync,
  mkdirSync,
  mkdtempDisposableSync,
  readdirSync,
  readFileSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import type { Directories } from '@idunn/config';
import { digestBytes } from '@idunn/kernel';
import { livePlacement } from '../names.ts';
import { implicitVolumes } from '../run/mounts.ts';
import { rewriteModel } from '../run/rewrite.ts';
import { seedImplicitVolumes } from './seed.ts';

test('an empty implicit volume gets the files of the last container, once that is replaced', async () => {
  using top = mkdtempDisposableSync(join(tmpdir(), 'idunn-seed-'));
  const context = { fleet: 'f', directories: { state: top.path, runtime: top.path } as Directories, warn: () => {} };
  const placement = livePlacement(context, 'shop', { root: top.path });
  const images = { kv: { id: digestBytes('kv'), name: 'valkey/valkey', pulledAs: null, volumes: [], ports: [] } };
  const model = rewriteModel({ services: { kv: {} } }, 'f', { placement, images, uploads: new Map(), resolve: String });
  const project = { target: 'shop', model, placement };
  const volume = join(placement.data, implicitVolumes(project)[0]?.path ?? assert.fail());
  mkdirSync(volume, { recursive: true });
  const uid = process.getuid?.() || 999;
  const keep = (atMs: number, text: string): void => {
    const directory = join(top.path, `projects/shop/kept/kv-${atMs}`);
    mkdirSync(join(directory, 'files/data'), { recursive: true, mode: 0o700 });
    writeFileSync(join(directory, 'files/data/dump.rdb'), text);
    chownSync(join(directory, 'files/data/dump.rdb'), uid, -1);
    const note = { service: 'kv', places: ['/data/dump.rdb'], whole: [], atMs, ranMs: 1 };
    writeFileSync(join(directory, 'kept.json'), JSON.stringify(note), { mode: 0o600 });
  };
  const seed = (...starting: string[]) => seedImplicitVolumes(context, project, starting, new AbortController().signal);

  keep(1, 'old');
  keep(2, 'last');
  await seed();
  assert.deepEqual(readdirSync(volume), []);
  await seed('kv');
  assert.deepEqual([readFileSync(join(volume, 'dump.rdb'), 'utf8'), statSync(volume).uid], ['last', uid]);
  keep(3, 'later');
  await seed('kv');
  assert.equal(readFileSync(join(volume, 'dump.rdb'), 'utf8'), 'last');
});
