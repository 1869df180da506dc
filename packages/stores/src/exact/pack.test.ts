import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { chmodSync, mkdirSync, mkdtempSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { removeTree } from '@idunn/kernel/ownership';
import { unpack } from '../backups/unpack.ts';
import { type ArchiveSource, writeSources } from '../backups/write-archive.ts';
import { exactSources, packExact } from './pack.ts';
import { packExactParts } from './pack-parts.ts';
import { facts, state } from './testing/backups.ts';
import { describeTree, plantOddTree } from './testing/trees.ts';
import { unpackExact } from './unpack.ts';

function bench(t: TestContext) {
  const home = mkdtempSync(join(tmpdir(), 'exact-'));
  t.after(() => removeTree(home));
  const [root, data, file] = [join(home, 'root'), join(home, 'root/data'), join(home, 'backup.tar.gz')];
  plantOddTree(data);
  writeFileSync(file, '');
  async function restored(backup: string) {
    const to = join(mkdtempSync(join(home, 'restored-')), 'state');
    const unpacked = await unpackExact(backup, to, state);
    return unpacked.ok ? describeTree(join(to, 'data')) : unpacked.refusal.reason;
  }
  return { home, root, data, file, restored };
}

test('a project’s backup comes back exactly, and no other service takes its hard links', async (t) => {
  const { home, root, data, file, restored } = bench(t);
  await packExact(root, file, facts);
  assert.deepEqual(await restored(file), describeTree(data));
  assert.equal((await unpack(file, join(home, 'other'), state)).ok, false);
});

test('a hard link in a backup cannot reach a file outside it', async (t) => {
  const { root, file, restored } = bench(t);
  const misled = (source: ArchiveSource): ArchiveSource =>
    source.entry.type === 'link'
      ? { ...source, entry: { ...source.entry, linkname: 'state/data/odd-link/x' } }
      : source;
  await writeSources(
    function* () {
      for (const source of exactSources(root)) yield misled(source);
    },
    file,
    facts,
  );
  assert.match(JSON.stringify(await restored(file)), /is a link to no file of the backup/);
});

test('backups in parts share the uploads, and each comes back as it was', async (t) => {
  const { home, root, data, restored } = bench(t);
  const shared = join(home, 'shared');
  async function pack(name: string) {
    const file = join(home, name);
    mkdirSync(file);
    await packExactParts({ root, file, facts, shared, renewsParts: true });
    return { file, tree: describeTree(data) };
  }
  mkdirSync(join(data, 'uploads'));
  for (let count = 0; count < 520; count++) writeFileSync(join(data, `uploads/${count}`), randomBytes(200));
  const first = await pack('first');
  rmSync(join(data, 'uploads/1'));
  chmodSync(join(data, 'uploads/2'), 0o4700);
  writeFileSync(join(data, 'uploads/3'), 'other');
  const second = await pack('second');
  const archives = readdirSync(shared).filter((name) => name.endsWith('.tar.gz'));
  assert.deepEqual(
    archives.map((name) => statSync(join(shared, name)).nlink),
    [3],
  );
  for (const { file, tree } of [first, second]) assert.deepEqual(await restored(file), tree);
});
