import assert from 'node:assert/strict';
import fs from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { removeBackup } from '../../backups/directory.ts';
import { readManifest } from '../../backups/read-archive.ts';
import { repack } from '../../backups/repack.ts';
import { asRoot, content, isClone, onlyHardLinks, Project } from '../testing/linked-project.ts';
import { mayLinkBack, placeLinked } from './place.ts';

test('a backup brings back deleted files, modes and several names, also as one file', async (t) => {
  const project = new Project(t);
  project.write('b/caf\u00e9 \uFFFD.jpg', 'another');
  fs.linkSync(project.at('a/photo.jpg'), project.at('b/album.jpg'));
  await project.pass();
  const [file, before] = [await project.backUp(), content(project.live)];
  fs.chmodSync(project.at('a/photo.jpg'), 0o600);
  fs.rmSync(project.at('b'), { recursive: true });

  const single = join(project.root, 'single.tar.gz');
  fs.writeFileSync(single, '');
  assert.ok((await repack({ from: file, file: single })).ok);
  for (const restore of [() => project.restore(single), () => project.restore(file, 'link-back')]) {
    const { data } = await restore();
    assert.deepEqual(content(data), before);
    assert.equal(fs.statSync(project.at('a/photo.jpg', data)).ino, fs.statSync(project.at('b/album.jpg', data)).ino);
  }
  await removeBackup(file);
  assert.equal(fs.existsSync(file), false);
});

test('only the data that a backup was taken of gets its links back', onlyHardLinks, async (t) => {
  const project = new Project(t);
  await project.pass();
  const file = await project.backUp();
  const other = { ...project.state, root: join(project.root, 'shared') };
  assert.equal(project.isLinked('a/photo.jpg', (await project.restore(file, 'link-back')).data), true);
  assert.equal(project.isLinked('a/photo.jpg', (await project.restore(file, 'link-back', other)).data), false);
  const successor = { ...project.state, stateId: 'another' };
  assert.equal(mayLinkBack(await readManifest(file), file, successor), false);
});

test('a backup on another disk has the owners of its time, and its restore names edited files', asRoot, async (t) => {
  const project = new Project(t);
  const disk = project.addDisk(join(project.root, 'disk'));
  await project.pass();
  await project.backUp(disk);
  const before = content(project.live);
  fs.chownSync(project.at('a/photo.jpg'), 7, 7);
  fs.chmodSync(project.at('a/photo.jpg'), 0o600);
  assert.deepEqual(content((await project.restore(await project.backUp(disk))).data), before);

  project.write('a/photo.jpg', 'a better photo');
  const { warnings } = await project.restore(await project.backUp(disk));
  assert.equal(/changed in place.*uploads\/a\/photo\.jpg/.test(warnings.join()), !isClone);
});

test('the backup of replaced data has the owners from before the restore', asRoot, async (t) => {
  const project = new Project(t);
  await project.pass();
  const file = await project.backUp();
  fs.chownSync(project.at('a/photo.jpg'), 7, 7);
  const before = content(project.live);
  // The second restore stands for a repetition after a crash.
  for (const _ of [1, 2]) await project.restore(file, 'link-back');
  const aside = join(project.root, 'aside');
  fs.mkdirSync(aside);
  fs.renameSync(project.live, join(aside, 'data'));
  for (const directory of [project.root, project.addDisk(join(project.root, 'disk'))])
    assert.deepEqual(content((await project.restore(await project.backUp(directory, aside))).data), before);
});

test('a restore that cannot link every file changes no live owner', asRoot, async (t) => {
  const project = new Project(t);
  project.write('b/photo.jpg', 'another');
  await project.pass();
  const file = await project.backUp();
  fs.chownSync(project.at('a/photo.jpg'), 7, 7);
  const to = join(project.root, 'incoming');
  // The second directory is missing.
  fs.mkdirSync(project.at('a', to), { recursive: true });
  await assert.rejects(placeLinked({ from: { backup: file }, to, stateRoot: project.root }), /ENOENT/);
  assert.equal(fs.statSync(project.at('a/photo.jpg')).uid, 7);
});
