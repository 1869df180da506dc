import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, readdir, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { toolsDirectory } from '../tools/store.ts';
import { foldersInRoots, makeLink, rootLink } from './root-links.ts';
import { createRoots } from './roots.ts';
import { createStages } from './stages.ts';

async function bench(t: TestContext) {
  const top = await mkdtemp(join(tmpdir(), 'roots-'));
  t.after(() => rm(top, { recursive: true, force: true }));
  const [cache, releases, disk] = [join(top, 'cache'), join(top, 'releases'), join(top, 'disk')];
  const make = (path: string) => mkdir(path, { recursive: true });
  await Promise.all([cache, releases].map(make));
  return { cache, releases, disk, make, roots: createRoots({ cache, releases }) };
}

test('a root takes over the caches of one service, and gives them up again', async (t) => {
  const { cache, disk, make, roots } = await bench(t);
  const stages = createStages(join(cache, 'stages'));
  const [own, neighbour] = [`web-${'a'.repeat(64)}`, `web-2-${'a'.repeat(64)}`];
  for (const path of ['git/web.git', 'git/web-2.git', `stages/${own}`, `stages/${neighbour}`])
    await make(join(cache, path));
  for (const kind of ['source', 'output'] as const) await roots.use('web', kind, join(disk, kind));
  assert.deepEqual([await readdir(join(cache, 'git')), await stages.list()], [['web-2.git'], [neighbour]]);

  await stages.begin('web', own, new Set());
  await roots.use('web', 'output', join(disk, 'output'));
  assert.deepEqual([await readdir(join(disk, 'output/stages')), await stages.list()], [[own], [neighbour, own]]);

  await roots.use('web', 'output', undefined);
  assert.deepEqual([await readdir(disk), await stages.list()], [['source'], [neighbour]]);
});

test('a removal keeps the files that were set aside from a release', async (t) => {
  const { disk, make, roots } = await bench(t);
  for (const kind of ['release', 'runtime'] as const) await roots.use('web', kind, join(disk, `f.web.${kind}`));
  await make(join(disk, 'f.web.release/set-aside'));
  await make(join(disk, 'f.web.runtime/left'));
  await roots.remove('web');
  assert.deepEqual(await readdir(disk), ['f.web.release']);
  assert.ok(existsSync(join(disk, 'f.web.release/set-aside')));
});

test('the fleet’s languages are found from a release in a root', async (t) => {
  const { releases, disk, roots } = await bench(t);
  await roots.use('web', 'release', join(disk, 'f.web.release'));
  assert.equal(toolsDirectory(join(disk, 'f.web.release')), join(releases, 'tools'));
});

test('a folder stays listed for the sandboxes to hide, until its service is removed', async (t) => {
  const { releases, disk, roots } = await bench(t);
  assert.deepEqual(foldersInRoots(releases), []);
  const folder = join(disk, 'f.web.runtime');
  await roots.use('web', 'runtime', folder);
  await roots.use('web', 'runtime', undefined);
  await makeLink(rootLink(releases, 'a'.repeat(64)), join(disk, 'a release'));
  assert.deepEqual(foldersInRoots(releases), [folder]);
  await roots.remove('web');
  assert.deepEqual(foldersInRoots(releases), []);
});

test('a root that could never be made does not block the removal', async (t) => {
  const { releases, disk, roots } = await bench(t);
  await writeFile(disk, '');
  await assert.rejects(roots.use('web', 'release', join(disk, 'f.web.release')));
  await roots.remove('web');
  assert.deepEqual(foldersInRoots(releases), []);
});
