import assert from 'node:assert/strict';
import { chmod, mkdir, mkdtemp, readdir, readFile, rm, stat, utimes, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { planDigest } from '@idunn/config';
import { examplePlan, refusalOf, valueOf } from '@idunn/config/testing';
import { signingKeyFromSeed } from '@idunn/kernel';
import { hasOnlyAdditions } from '../ports/release-port.ts';
import { signedProvenance } from '../seal/provenance.ts';
import { sealRelease } from '../seal/seal.ts';
import { stageId, stagePaths } from '../source/stage-paths.ts';
import { removeTree } from './files.ts';
import { Fingerprints } from './fingerprints.ts';
import { createReleaseStore, releaseDirectory } from './release-store.ts';
import { createStages } from './stages.ts';

async function installed(t: TestContext) {
  const top = await mkdtemp(join(tmpdir(), 'idunn check-'));
  t.after(() => removeTree(top));
  const plan = examplePlan();
  const [directory, stages, fingerprints] = [join(top, 'releases'), join(top, 'stages'), join(top, 'fingerprints')];
  const stage = stageId(plan.target, planDigest(plan));
  const { tree } = stagePaths(stages, stage);
  await mkdir(join(tree, 'dist'), { recursive: true });
  for (const name of ['server.js', 'library.js']) await writeFile(join(tree, 'dist', name), 'one');
  const artifacts = [];
  for (const spec of plan.artifacts) artifacts.push(valueOf(await createStages(stages).artifact(stage, spec)));
  const key = signingKeyFromSeed(Buffer.alloc(32, 3).toString('base64'));
  const provenance = signedProvenance(plan, artifacts, key);
  const sealed = valueOf(sealRelease(plan, artifacts, provenance, key.keyId));
  const reads = t.mock.method(Fingerprints.prototype, 'reads').mock;
  const open = () => createReleaseStore({ directory, stages, fingerprints });
  const store = open();
  valueOf(await store.install(sealed, provenance, stage, plan.artifacts));
  const { release } = sealed;
  const root = releaseDirectory(directory, release);
  /** As a program that runs as root. `null` deletes. */
  const write = async (path: string, content: string | null): Promise<void> => {
    const file = join(root, path);
    for (const above of [root, join(root, 'server')]) await chmod(above, 0o755);
    await mkdir(dirname(file), { recursive: true });
    await chmod(file, 0o644).catch(() => {});
    await (content === null ? rm(file) : writeFile(file, content));
    for (const above of [root, join(root, 'server')]) await chmod(above, 0o555);
  };
  const batches = releaseDirectory(join(directory, 'set-aside'), release);
  return { store, open, release, root, batches, fingerprints, reads, write };
}

test('a whole release is checked without reading its files, and they are read once if the note is lost', async (t) => {
  const { open, release, fingerprints, reads } = await installed(t);
  assert.deepEqual([valueOf(await open().check(release)), reads.callCount()], [{ setAside: null }, 0]);
  await rm(fingerprints, { recursive: true });
  for (const _ of [1, 2])
    assert.deepEqual([valueOf(await open().check(release)), reads.callCount()], [{ setAside: null }, 2]);
});

test('I2: added files are moved aside, and the release is whole again', async (t) => {
  const { store, release, root, batches, reads, write } = await installed(t);
  for (const path of ['server/__pycache__/app.pyc', 'server/db.sqlite3', 'beside/file']) await write(path, path);
  assert.ok(hasOnlyAdditions(refusalOf(await store.verify(release))));
  assert.ok(valueOf(await store.check(release)).setAside?.includes(`and 2 more files were added`));
  assert.equal(reads.callCount(), 0);
  valueOf(await store.verify(release));
  assert.equal(await readFile(join(batches, '1/server/db.sqlite3'), 'utf8'), 'server/db.sqlite3');
  assert.equal((await stat(join(root, 'server'))).mode & 0o777, 0o555);
});

test('a check can leave added files where they are', async (t) => {
  const { store, release, root, write } = await installed(t);
  await write('server/upload', '');
  assert.match(valueOf(await store.check(release, 'leave')).left ?? '', /^server\/upload was added/);
  assert.ok((await stat(join(root, 'server/upload'))).isFile());
});

test('every check tells of moved files until they are deleted', async (t) => {
  const { store, release, batches, write } = await installed(t);
  await write('server/upload', '');
  for (const _ of [1, 2]) assert.ok(valueOf(await store.check(release)).setAside?.includes(batches));
  await rm(batches, { recursive: true });
  assert.deepEqual(valueOf(await store.check(release)), { setAside: null });
});

test('an added database is never moved, because the program would begin with an empty one', async (t) => {
  const { store, release, root, write } = await installed(t);
  await write('server/app.db3', 'SQLite format 3\0');
  assert.match(refusalOf(await store.check(release)).reason, /the database server\/app.db3 was added/);
  assert.ok((await stat(join(root, 'server/app.db3'))).isFile());
});

test('moved files are never deleted, not even with their release', async (t) => {
  const { store, release, batches, write } = await installed(t);
  for (let start = 1; start <= 13; start++) {
    await write('server/db.sqlite3', `${start}`);
    valueOf(await store.check(release));
  }
  await store.remove(release);
  assert.equal((await readdir(batches)).length, 13);
});

test('I2: a changed or missing file is refused, whatever else was added, until it is put back', async (t) => {
  const { store, release, root, write } = await installed(t);
  const file = join(root, 'server/library.js');
  const { atime, mtime } = await stat(file);
  await write('added', '');
  await write('server/library.js', 'two');
  await utimes(file, atime, mtime);
  assert.match(refusalOf(await store.check(release)).reason, /server\/library\.js differs/);
  assert.ok(!hasOnlyAdditions(refusalOf(await store.verify(release))));
  await write('server/library.js', null);
  assert.match(refusalOf(await store.check(release)).reason, /server\/library\.js is missing/);
  await write('server/library.js', 'one');
  assert.match(valueOf(await store.check(release)).setAside ?? '', /^added was added/);
  await write('release.json', null);
  assert.equal(refusalOf(await store.check(release)).code, 'release-altered');
});
