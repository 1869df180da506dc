import assert from 'node:assert/strict';
import { mkdtemp, readFile, rm, stat } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { test } from 'node:test';
import { gzipSync } from 'node:zlib';
import { tarOf } from '@idunn/release/tar';
import { installLego } from './install.ts';

test('lego is downloaded once, and a broken archive installs nothing', async (t) => {
  const directory = await mkdtemp(join(tmpdir(), 'idunn-lego-'));
  t.after(() => rm(directory, { recursive: true }));
  const tar = tarOf(async (add) => {
    for (const name of ['LICENSE', 'lego']) await add({ name }, name.repeat(100_000));
  });
  const archive = gzipSync(await buffer(tar));
  await assert.rejects(installLego(directory, async () => archive.subarray(0, -200)));
  const program = await installLego(directory, async () => archive);
  assert.ok((await readFile(program, 'utf8')) === 'lego'.repeat(100_000));
  assert.equal((await stat(program)).mode & 0o777, 0o700);
  assert.equal(await installLego(directory, () => assert.fail('it is there')), program);
});
