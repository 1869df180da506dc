import assert from 'node:assert/strict';
import { existsSync, statSync } from 'node:fs';
import { chmod, mkdir, mkdtemp, readdir, readFile, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { IMAGE_LAYERS, planDigest } from '@idunn/config';
import { examplePlan, refusalOf, valueOf } from '@idunn/config/testing';
import { digestBytes, ON_WINDOWS, signingKeyFromSeed } from '@idunn/kernel';
import { IMAGE_LAYERS_PATH } from '@idunn/schemas/traits';
import type { LayersOrigin } from '../ports/stage-port.ts';
import { signedProvenance } from '../seal/provenance.ts';
import { sealRelease } from '../seal/seal.ts';
import { layersOrigin } from '../service/image-layers.ts';
import { stageId, stagePaths } from '../source/stage-paths.ts';
import { removeTree } from './files.ts';
import { createReleaseStore, releaseDirectory } from './release-store.ts';
import { createStages } from './stages.ts';

const LAYER = digestBytes('base');
const NAME = `${LAYER.slice('sha256:'.length)}-4.zst`;
const CONTENT = 'base'.repeat(300_000);
const SPEC = { id: IMAGE_LAYERS, path: IMAGE_LAYERS_PATH, kind: 'directory' } as const;
const PLAN = { ...examplePlan(), artifacts: [...examplePlan().artifacts, SPEC] };
const KEY = signingKeyFromSeed(Buffer.alloc(32, 3).toString('base64'));

async function machine(t: TestContext) {
  const root = await mkdtemp(join(tmpdir(), 'idunn-layers-'));
  t.after(() => removeTree(root));
  const [directory, stages, fingerprints] = [join(root, 'releases'), join(root, 'stages'), join(root, 'cache')];
  const store = createReleaseStore({ directory, stages, fingerprints });
  let builds = 0;
  async function install(target: string, layers?: LayersOrigin, how: { folder?: string; isHeld?: true } = {}) {
    const plan = { ...PLAN, target };
    const stage = stageId(target, planDigest(plan));
    const { tree } = stagePaths(stages, stage);
    for (const path of ['dist', SPEC.path]) await mkdir(join(tree, path), { recursive: true });
    await writeFile(join(tree, 'dist/server.js'), `${builds++}`);
    await writeFile(join(tree, SPEC.path, NAME), CONTENT);
    const artifacts = [];
    for (const spec of plan.artifacts) artifacts.push(valueOf(await createStages(stages).artifact(stage, spec)));
    if (how.isHeld) await writeFile(join(tree, SPEC.path, NAME), '');
    const provenance = signedProvenance(plan, artifacts, KEY);
    const sealed = valueOf(sealRelease(plan, artifacts, provenance, KEY.keyId));
    const options = { mayShare: true, layers, folder: how.folder };
    valueOf(await store.install(sealed, provenance, stage, plan.artifacts, options));
    valueOf(await store.verify(sealed.release));
    const file = join(releaseDirectory(directory, sealed.release), IMAGE_LAYERS, NAME);
    return { release: sealed.release, file, inode: statSync(file).ino };
  }
  async function lends(): Promise<boolean> {
    const copy = await store.copyLayer?.(LAYER, await mkdtemp(join(root, 'copy-')));
    if (copy) assert.ok((await readFile(copy, 'utf8')) === CONTENT);
    return Boolean(copy);
  }
  return { store, install, lends, index: join(fingerprints, 'layers') };
}

test('services share a layer while any release holds it', { skip: ON_WINDOWS }, async (t) => {
  const { store, install, lends, index } = await machine(t);
  const [first, second] = [await install('one', 'built'), await install('two', 'received')];
  await store.remove(first.release);
  assert.equal(await lends(), true);
  const third = await install('three', 'built');
  assert.deepEqual([second.inode, third.inode], [first.inode, first.inode]);
  for (const { release } of [second, third]) await store.remove(release);
  assert.deepEqual(await readdir(index), []);
});

test('no layer of an ordinary artifact or a package is lent, even by a later build', {
  skip: ON_WINDOWS,
}, async (t) => {
  const { install, lends } = await machine(t);
  await install('ordinary', layersOrigin(PLAN, true));
  await install('package', 'received');
  await install('package', 'built', { isHeld: true });
  assert.equal(await lends(), false);
});

test('I2: a damaged or deleted layer is passed over', { skip: ON_WINDOWS }, async (t) => {
  const { store, install, lends } = await machine(t);
  const [first, second] = [await install('one', 'built'), await install('two', 'built')];
  await chmod(first.file, 0o644);
  await writeFile(first.file, 'damage', { flag: 'r+' });
  await chmod(first.file, 0o444);
  assert.equal(refusalOf(await store.verify(second.release)).code, 'release-altered');
  assert.equal(await lends(), false);
  const third = await install('three', 'built');
  assert.equal(await lends(), true);
  await removeTree(join(third.file, '../..'));
  assert.equal(await lends(), false);
  await install('four', 'built');
});

const HAS_SECOND_DISK = existsSync('/dev/shm') && statSync('/dev/shm').dev !== statSync(tmpdir()).dev;

test('each file system stores a layer once', { skip: !HAS_SECOND_DISK }, async (t) => {
  const { install } = await machine(t);
  const folder = await mkdtemp('/dev/shm/idunn-layers-');
  t.after(() => removeTree(folder));
  await install('one', 'built');
  assert.equal((await install('two', 'built', { folder })).inode, (await install('three', 'built', { folder })).inode);
});
