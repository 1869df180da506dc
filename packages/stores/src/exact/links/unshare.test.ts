import assert from 'node:assert/strict';
import fs from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { readContents } from '../../backups/paths/contents.ts';
import { extract } from '../../backups/paths/extract.ts';
import { readManifest } from '../../backups/read-archive.ts';
import { facts } from '../testing/backups.ts';
import { content, inBackup, inodeOf, onlyHardLinks, overwrite, Project, UPLOADS } from '../testing/linked-project.ts';
import { unshareBackups, unshareSetAside } from './unshare.ts';

test('a restore keeps the unchanged live files, and then shares nothing with them', onlyHardLinks, async (t) => {
  const project = Object.assign(new Project(t), { fits: true });
  for (const name of ['edited', 'deleted']) project.write(`a/${name}.jpg`, name);
  await project.pass();
  const [file, then] = [await project.backUp(), content(project.live)];
  overwrite(project.at('a/edited.jpg'));
  fs.rmSync(project.at('a/deleted.jpg'));
  const [replaced, kept] = [content(project.live), inodeOf(project.at('a/photo.jpg'))];

  const setAside = project.exchange((await project.restore(file, 'link-back')).data);
  for (const _ of [1, 2]) unshareSetAside({ from: { backup: file }, stateRoot: project.root, setAside });
  assert.deepEqual([content(project.live), inodeOf(project.at('a/photo.jpg'))], [then, kept]);

  for (const name of fs.readdirSync(project.at('a'))) overwrite(project.at(`a/${name}`));
  assert.deepEqual(content((await project.restore(file)).data), then);
  assert.deepEqual(content((await project.restore(await project.backUp(project.root, setAside))).data), replaced);
});

test('backups with hard links get their own files once a copy fits', onlyHardLinks, async (t) => {
  const project = new Project(t);
  project.write('a/moved.jpg', 'moved later');
  await project.pass();
  const [files, then] = [[await project.backUp(), await project.backUp()], content(project.live)];
  const orders = { target: facts.target, stateRoot: project.root, directory: project.root };
  await unshareBackups({ ...orders, hardLinked: [UPLOADS] });
  assert.ok(files.every((file) => project.isLinked('a/photo.jpg', inBackup(file))));

  fs.renameSync(project.at('a/moved.jpg'), project.at('moved.jpg'));
  project.fits = true;
  const { to } = await project.pass();
  await unshareBackups({ ...orders, hardLinked: [] });
  for (const name of ['a/photo.jpg', 'moved.jpg']) overwrite(project.at(name));
  for (const file of files) {
    assert.deepEqual(content((await project.restore(file, 'link-back')).data), then);
    assert.equal((await readManifest(file)).linked?.liveBytes, 0);
    assert.equal(inodeOf(project.at('a/photo.jpg', inBackup(file))), inodeOf(project.at('a/photo.jpg', to)));
  }
  assert.equal(fs.statSync(project.at('a/moved.jpg', inBackup(files[0] ?? ''))).nlink, 2);
});

test('a backup that got its own files in one folder links only the other folder back', onlyHardLinks, async (t) => {
  const project = new Project(t);
  project.write('b/video.mp4', 'a video');
  await project.pass();
  const file = await project.backUp();
  const orders = { target: facts.target, stateRoot: project.root, directory: project.root };
  await unshareBackups({ ...orders, hardLinked: [`${UPLOADS}/b`] });
  // The disk has filled since.
  await unshareBackups({ ...orders, hardLinked: [UPLOADS] });
  fs.rmSync(project.at('.'), { recursive: true });

  const [{ state }, to] = [project, join(project.root, 'staged')];
  const { entries, manifest } = await readContents(file, join(project.root, 'lists'));
  const ownerOf = () => ({ uid: 0, gid: 0 });
  await extract({ file, digest: manifest.digest, state, entries: [...entries.values()], ownerOf, linksBack: true, to });
  for (const data of [(await project.restore(file, 'link-back')).data, join(to, 'data')]) {
    const isShared = (path: string) => inodeOf(project.at(path, data)) === inodeOf(project.at(path, inBackup(file)));
    assert.deepEqual(['a/photo.jpg', 'b/video.mp4'].map(isShared), [false, true]);
  }
});

test('the backup of replaced data knows the files that another backup can link back', onlyHardLinks, async (t) => {
  const project = new Project(t);
  await project.pass();
  const early = await project.backUp();
  for (const name of ['later', 'copied']) project.write(`b/${name}.jpg`, name);
  await project.pass();
  const late = await project.backUp();
  // A copy that others share, as after `unshareSetAside`.
  fs.copyFileSync(project.at('b/copied.jpg'), join(project.root, 'copy'));
  fs.rmSync(project.at('b/copied.jpg'));
  fs.linkSync(join(project.root, 'copy'), project.at('b/copied.jpg'));
  const ofReplaced = await project.backUp(
    project.root,
    project.exchange((await project.restore(early, 'link-back')).data),
  );

  const inodeIn = (data: string, name: string): number => inodeOf(project.at(`b/${name}.jpg`, data));
  assert.equal(
    inodeIn((await project.restore(late, 'link-back')).data, 'later'),
    inodeIn(inBackup(ofReplaced), 'later'),
  );
  assert.equal((await readManifest(ofReplaced)).linked?.liveBytes, 'a photo'.length + 'later'.length);
  const { data } = await project.restore(ofReplaced, 'link-back');
  assert.notEqual(inodeIn(data, 'copied'), inodeOf(join(project.root, 'copy')));
  assert.deepEqual(content(data), content(join(project.root, 'aside/data')));
});
