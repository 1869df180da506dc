import assert from 'node:assert/strict';
import fs from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { questionsOf } from '@idunn/kernel';
import { repack } from '../../backups/repack.ts';
import { INDEX_FILE } from '../mirror-index.ts';
import { content, inBackup, onlyHardLinks, overwrite, Project, SNAPSHOT } from '../testing/linked-project.ts';
import { type LinkedUse, unpackExact } from '../unpack.ts';
import { whyDamaged } from './damage.ts';

/** A project with two backups, whose one copy of the photo was damaged between them. */
async function withDamagedCopy(t: TestContext) {
  const project = Object.assign(new Project(t), { fits: true });
  const { to } = await project.pass();
  const first = await project.backUp();
  overwrite(project.at('a/photo.jpg', to));
  await project.pass();
  const second = await project.backUp();
  const unpack = (linked: LinkedUse) =>
    unpackExact(second, join(fs.mkdtempSync(join(project.root, 'to-')), 'state'), project.state, undefined, { linked });
  const photoIn = (data: string): string => fs.readFileSync(project.at('a/photo.jpg', data), 'utf8');
  return { project, first, second, unpack, photoIn };
}

test('a backup that lacks a linked file, or reaches one by a symbolic link, is damaged', async (t) => {
  const project = new Project(t);
  await project.pass();
  const file = await project.backUp();
  const whyRefused = async (name: string): Promise<string> => {
    const unpacked = await unpackExact(file, join(project.root, name), project.state, undefined, { linked: 'none' });
    return unpacked.ok ? '' : unpacked.refusal.reason;
  };
  const folder = project.at('a', join(file, 'linked/data'));
  fs.rmSync(join(folder, 'photo.jpg'));
  assert.match(await whyRefused('one'), /missing files: uploads\/a\/photo\.jpg/);
  fs.rmdirSync(folder);
  fs.symlinkSync(project.at('a'), folder);
  assert.match(await whyRefused('two'), /uploads\/a is no directory of the backup/);
});

test('a backup shares no copy that has been damaged or deleted', async (t) => {
  for (const harm of [fs.truncateSync, fs.unlinkSync]) {
    const project = Object.assign(new Project(t), { fits: true });
    const { to } = await project.pass();
    await project.backUp();
    harm(project.at('a/photo.jpg', to));
    await project.pass();
    assert.deepEqual(content((await project.restore(await project.backUp())).data), content(project.live));
  }
});

test('a test restore repairs a damaged copy from the live file, for all backups, and says so', async (t) => {
  const { first, second, unpack, photoIn } = await withDamagedCopy(t);
  const checked = await unpack('check');
  assert.match(String(checked.ok && checked.value.warnings), /damaged.*uploads\/a\/photo\.jpg/);
  assert.deepEqual([first, second].map(inBackup).map(photoIn), ['a photo', 'a photo']);
  const again = await unpack('check');
  assert.deepEqual(again.ok && (again.value.warnings ?? []), []);
});

test('no restore puts a damaged copy in the place of the intact live file', onlyHardLinks, async (t) => {
  for (const linked of ['link-back', undefined] as const) {
    const { project, second, photoIn } = await withDamagedCopy(t);
    fs.rmSync(join(project.root, SNAPSHOT, INDEX_FILE));
    assert.equal(photoIn((await project.restore(second, linked)).data), 'a photo');
  }
});

test('a damaged copy whose live file has changed fails its test, and its restore needs consent', async (t) => {
  const { project, second, unpack, photoIn } = await withDamagedCopy(t);
  project.write('a/photo.jpg', 'another');
  const [checked, restored] = [await unpack('check'), await unpack('link-back')];
  assert.ok(!checked.ok && !restored.ok);
  assert.equal(checked.refusal.code, 'backup-damaged');
  const accept = questionsOf(restored.refusal).map(({ consent }) => consent);
  assert.deepEqual(accept, ['loss:uploads/a/photo.jpg']);
  assert.equal(photoIn((await project.restore(second, 'link-back', project.state, accept)).data), '#######');

  const download = join(project.root, 'download.tar.gz');
  fs.writeFileSync(download, '');
  const repacked = await repack({ from: second, file: download }).catch(String);
  assert.match(JSON.stringify(repacked), /photo\.jpg is damaged/);
  await project.pass();
  assert.equal(photoIn((await project.restore(await project.backUp())).data), 'another');
});

test('a missing or truncated copy is repaired, or else a restore asks about it and brings back the rest', async (t) => {
  for (const harm of [fs.truncateSync, fs.unlinkSync])
    for (const isCopied of [false, true]) {
      const project = Object.assign(new Project(t), { fits: true });
      project.write('a/other.jpg', 'another photo');
      await project.pass();
      const [file, before] = [await project.backUp(), content(project.live)];
      const state = isCopied ? { ...project.state, root: join(project.root, 'x') } : project.state;
      const copy = project.at('a/photo.jpg', inBackup(file));
      harm(copy);
      assert.deepEqual(content((await project.restore(file, 'link-back', state)).data), before);

      harm(copy);
      for (const name of ['a/photo.jpg', 'a/other.jpg']) fs.rmSync(project.at(name));
      const asked = await unpackExact(file, join(project.root, 'asked'), state, undefined, { linked: 'link-back' });
      const accept = asked.ok ? [] : questionsOf(asked.refusal).map(({ consent }) => consent);
      assert.deepEqual(accept, ['loss:uploads/a/photo.jpg']);
      const { data } = await project.restore(file, 'link-back', state, accept);
      assert.equal(fs.readFileSync(project.at('a/other.jpg', data), 'utf8'), 'another photo');
      assert.equal(fs.existsSync(project.at('a/photo.jpg', data)), harm === fs.truncateSync);
    }
});

test('one question covers very many damaged files', () => {
  const paths = Array.from({ length: 60 }, (_, index) => `data/volumes/uploads/${index}.jpg`);
  assert.partialDeepStrictEqual(questionsOf(whyDamaged('/backup', paths, [])), [{ consent: 'loss:60-files' }]);
  assert.equal(whyDamaged('/backup', paths, ['loss:60-files']), null);
});
