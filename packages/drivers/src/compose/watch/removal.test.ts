import assert from 'node:assert/strict';
import { existsSync, mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { LABEL } from '../names.ts';
import { fakeContainer } from '../testing/fake-container.ts';
import { keptFiles, noteSet, tidyKept } from './kept-sets.ts';
import { FIRST_NOTE } from './notes.ts';
import { saveWrites } from './removal.ts';

const files = { '/srv/uploads/one': 'photo', '/opt/state/counter': '1' };

async function removed(t: TestContext, container: Parameters<typeof fakeContainer>[1], note = FIRST_NOTE) {
  const fake = await fakeContainer(t, container);
  await saveWrites(fake.context, 'shop', 'c1', note);
  const sets = await tidyKept(fake.context, 'shop', []);
  assert.ok(sets.ok);
  return { ...fake, sets: sets.value };
}

test('a container whose volume is gone is saved without mounting its volumes', async (t) => {
  const { sets, downloads } = await removed(t, { files, lacksVolume: true });
  const [{ savedIn, ...set } = assert.fail('nothing was saved')] = sets;
  assert.deepEqual(set, { service: 'web', paths: ['/srv/uploads'], isPartial: false });
  assert.equal(readFileSync(join(savedIn, 'srv/uploads/one'), 'utf8'), 'photo');
  assert.deepEqual(downloads, []);
});

test('a container that cannot be searched is saved whole, and a failure to save is recorded', async (t) => {
  const [whole] = (await removed(t, { files, failing: /changes$/ })).sets;
  assert.match(readFileSync(join(whole?.savedIn ?? '', 'container.tar'), 'latin1'), /photo/);
  assert.equal((await removed(t, { files, failing: /archive$/ })).sets[0]?.isPartial, true);
});

test('data that cannot be copied stays in an image', async (t) => {
  assert.equal((await removed(t, { files, failing: /archive$/ })).sets[0]?.image, 'idunn-kept:c1');
});

test('if the disk takes not even a note, the data stays in an image, and is reported', async (t) => {
  const { context, directory } = await fakeContainer(t, { files });
  symlinkSync('nowhere', join(directory, 'projects'));
  assert.ok((await saveWrites(context, 'shop', 'c1', FIRST_NOTE)).ok);
  const reported = await tidyKept(context, 'shop', []);
  assert.partialDeepStrictEqual(reported, { value: [{ paths: ['/srv/uploads'], image: 'idunn-kept:c1' }] });

  rmSync(join(directory, 'projects'));
  assert.deepEqual(await tidyKept(context, 'shop', []), reported);
  assert.ok(reported.ok && existsSync(join(reported.value[0]?.savedIn ?? '', '../kept.json')));
});

test('the image has neither the labels nor the secrets of its container', async (t) => {
  const { commits } = await removed(t, { files, failing: /archive$/ });
  assert.deepEqual(await Promise.all(commits), [{ Labels: { [LABEL.service]: '' }, Env: ['PATH=/bin', 'KEY='] }]);
});

test('if no image can be made either, the writable layer is renamed', async (t) => {
  const { context, directory } = await fakeContainer(t, { files, failing: /commit$/ });
  const [upper, lower] = [join(directory, 'overlay2/top/diff'), join(directory, 'overlay2/base/diff')];
  for (const made of [join(upper, 'srv/uploads'), lower]) mkdirSync(made, { recursive: true });
  writeFileSync(join(upper, 'srv/uploads/one'), 'photo');
  symlinkSync('nowhere', join(directory, 'projects'));
  assert.ok((await saveWrites(context, 'shop', 'c1', { ...FIRST_NOTE, layers: [upper, lower] })).ok);
  const layer = join(directory, 'idunn-kept-c1');
  assert.partialDeepStrictEqual(await tidyKept(context, 'shop', []), { value: [{ layer }] });
  assert.equal(readFileSync(join(layer, 'srv/uploads/one'), 'utf8'), 'photo');
});

test('a container whose data can be saved nowhere must stay, and nothing is reported as set aside', async (t) => {
  const { context } = await fakeContainer(t, { files, failing: /(archive|commit)$/ });
  assert.equal((await saveWrites(context, 'shop', 'c1', FIRST_NOTE)).ok, false);
  assert.deepEqual(await keptFiles(context, 'shop'), []);
});

test('a container that Docker does not describe must stay', async (t) => {
  const { context } = await fakeContainer(t, { files, failing: /json$/ });
  assert.equal((await saveWrites(context, 'shop', 'c1', FIRST_NOTE)).ok, false);
});

test('data that went into a volume is not reported', async (t) => {
  assert.deepEqual((await removed(t, { files }, { ...FIRST_NOTE, carried: ['/srv/uploads'] })).sets, []);
});

test('newer files push out saved data only after its loss is accepted', async (t) => {
  const { context, sets } = await removed(t, { files });
  const savedIn = sets[0]?.savedIn ?? '';
  for (const later of [1, 2, 3, 4]) {
    const note = { service: 'web', places: ['/opt'], whole: [], atMs: Date.now() + later * 1_000, ranMs: 1e15 };
    await noteSet(context, 'shop', 'c2', note);
  }
  await tidyKept(context, 'shop', ['drop:web:/srv/media']);
  assert.deepEqual([existsSync(savedIn), (await keptFiles(context, 'shop')).length], [true, 4]);
  await tidyKept(context, 'shop', ['drop:web:/srv/uploads']);
  assert.equal(existsSync(savedIn), false);
});
