import assert from 'node:assert/strict';
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import type { RunnableProject } from '../ports.ts';
import { fakeContainer, tarWith } from '../testing/fake-container.ts';
import { tidyKept } from '../watch/kept-sets.ts';
import { archivesOf, carriedCopies, saveCopy } from './carried-copies.ts';
import { copyFromContainer } from './carry.ts';
import type { ProjectContainer } from './engine-api.ts';
import { giveBack, settleCopies } from './give-back.ts';

/** The stored format: the names of a copy's directory and of its archive, and its note. */
const STORED = {
  directory: 'projects/shop/carried/6544461c8a5b7815',
  archive: '700255026a6e0842.tar',
  note: `{"service":"web","slot":1,"container":"c1","from":{"path":"/srv/uploads","isFile":false},
    "path":"volumes/uploads","hasServed":false}`,
};

async function withStoredCopy(t: TestContext, more: Partial<Parameters<typeof fakeContainer>[1]> = {}) {
  const fake = await fakeContainer(t, { files: { '/srv/uploads/two': 'later' }, ...more });
  const directory = join(fake.directory, STORED.directory);
  mkdirSync(directory, { recursive: true });
  writeFileSync(join(directory, 'carried.json'), STORED.note);
  writeFileSync(join(directory, STORED.archive), await tarWith({ 'uploads/one': 'photo' }));
  const placement = { data: join(fake.directory, 'data'), isCopy: false };
  const project = { target: 'shop', placement, model: { services: { web: {} } } } as unknown as RunnableProject;
  const [copy = assert.fail('the copy is not read')] = await carriedCopies(fake.context, project);
  async function setAside(): Promise<readonly string[]> {
    const sets = await tidyKept(fake.context, 'shop', []);
    assert.ok(sets.ok);
    return sets.value.map(({ savedIn }) => readFileSync(join(savedIn, 'srv/uploads.tar'), 'latin1'));
  }
  return { ...fake, project, copy, setAside };
}

test('a stored copy fills a volume', async (t) => {
  const { project, copy } = await withStoredCopy(t);
  await copyFromContainer(archivesOf(copy), project.placement.data, copy, t.signal);
  assert.equal(readFileSync(join(project.placement.data, 'volumes/uploads/one'), 'utf8'), 'photo');
});

test('a new copy has the stored format, and mounts nothing if a volume is gone', async (t) => {
  const { context, copy, downloads, setAside } = await withStoredCopy(t, { lacksVolume: true });
  const { directory, hasServed: _, ...carried } = copy;
  assert.deepEqual(await saveCopy(context, 'shop', carried, t.signal), { ok: true, value: copy });
  assert.deepEqual(readdirSync(directory).toSorted(), [STORED.archive, 'carried.json'].toSorted());
  assert.deepEqual(JSON.parse(readFileSync(join(directory, 'carried.json'), 'utf8')), JSON.parse(STORED.note));
  assert.match(readFileSync(join(directory, STORED.archive), 'latin1'), /^uploads\/two\0.*later/s);
  assert.deepEqual([downloads, await setAside()], [[], []]);
});

test('a copy that the old version did not get back is set aside', async (t) => {
  const { context, project, copy, setAside } = await withStoredCopy(t, { failing: /archive$/ });
  const container = { id: 'c2', service: 'web', hasRun: true, mounts: [] } as unknown as ProjectContainer;
  await giveBack(context, 'shop', copy, container, t.signal);
  await settleCopies(context, project, [container]);
  assert.match((await setAside()).join(), /photo/);
  assert.deepEqual(await carriedCopies(context, project), []);
});

test('the copy of another container’s files does not replace it', async (t) => {
  const { context, copy, setAside } = await withStoredCopy(t);
  const { directory: _, ...carried } = copy;
  await saveCopy(context, 'shop', { ...carried, container: 'c2' }, t.signal);
  assert.match((await setAside()).join(), /photo/);
});
