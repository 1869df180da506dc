import assert from 'node:assert/strict';
import { mkdir, mkdtemp, rm, symlink } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { checkKeyPlace } from './key-file.ts';

test('a key file may lie beside the fleet’s directory, and not in it', async (t) => {
  const work = await mkdtemp(join(tmpdir(), 'off site-'));
  t.after(() => rm(work, { recursive: true }));
  await mkdir(join(work, 'fleet/bindings'), { recursive: true });
  await symlink('fleet', join(work, 'link'));
  const places = { key: true, 'fleet-keys/key': true, 'fleet/key': false, 'link/bindings/key': false };
  for (const [file, isTaken] of Object.entries(places)) {
    assert.equal((await checkKeyPlace(join(work, file), [join(work, 'fleet')])).ok, isTaken, file);
  }
});
