import assert from 'node:assert/strict';
import fs from 'node:fs';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { readManifest } from '../../backups/read-archive.ts';
import { repack } from '../../backups/repack.ts';
import {
  asRoot,
  content,
  inBackup,
  inodeOf,
  isClone,
  onlyClones,
  onlyHardLinks,
  overwrite,
  Project,
  SNAPSHOT,
  UPLOADS,
} from '../testing/linked-project.ts';
import { editedInLayers } from './copied-up.ts';
import { unmountLayers } from './layers.ts';
import { linkableFiles } from './rules.ts';

test('a copy links uploads, and copies what programs write in place', onlyHardLinks, async (t) => {
  const project = new Project(t);
  const copied = [
    'app.db',
    'app.db-wal',
    'error.log',
    'pg/PG_VERSION',
    'pg/base/1',
    'wal/0001',
    'open.jpg',
    'named.jpg',
  ];
  copied.push('.marker', 'counter', 'settings1.json');
  for (const path of [...copied, 'wal/archive_status/x']) project.write(path, 'rows');
  project.write('nameless1', Buffer.concat([Buffer.from('SQLite format 3\0')], 4_096));
  const open = [fs.statSync(project.at('open.jpg')).ino];
  const { to, linkedBytes } = await project.pass(SNAPSHOT, { open, copied: [`${UPLOADS}/named.jpg`] });
  assert.deepEqual(content(to), content(project.live));
  assert.deepEqual(
    [...copied, 'nameless1', 'a/photo.jpg'].filter((path) => project.isLinked(path, to)),
    ['a/photo.jpg'],
  );
  assert.equal(linkedBytes, 'a photo'.length);
});

test('a file that is edited in place is reported, and has a copy from then on', onlyHardLinks, async (t) => {
  const project = new Project(t);
  await project.pass();
  const before = await project.backUp();
  project.write('a/photo.jpg', 'a better photo');
  const { to, edited } = await project.pass();
  assert.deepEqual([edited, project.isLinked('a/photo.jpg', to)], [[`${UPLOADS}/a/photo.jpg`], false]);

  const { data, warnings } = await project.restore(before);
  assert.equal(fs.readFileSync(project.at('a/photo.jpg', data), 'utf8'), 'a better photo');
  assert.match(warnings.join(), /changed in place since: uploads\/a\/photo\.jpg\./);

  const download = join(project.root, 'download.tar.gz');
  fs.writeFileSync(download, '');
  assert.ok((await repack({ from: before, file: download })).ok);
  assert.deepEqual((await project.restore(download)).warnings, warnings);
});

test('a file that is no longer to be linked gets a copy, also without an index', onlyHardLinks, async (t) => {
  const project = new Project(t);
  await project.pass();
  const { to } = await project.pass(SNAPSHOT, { hasIndex: false, copied: [UPLOADS] });
  assert.equal(project.isLinked('a/photo.jpg', to), false);
});

test('the last pass gives a clone what was written in place since the first', onlyClones, async (t) => {
  const project = new Project(t);
  await project.pass();
  project.write('a/photo.jpg', 'a better photo');
  const { to } = await project.pass(SNAPSHOT, { checksCopy: false });
  assert.deepEqual(content(to), content(project.live));
});

test('a folder on another file system is copied once, and not in each pass', asRoot, async (t) => {
  const project = new Project(t);
  project.addDisk(project.at('disk'));
  project.write('disk/photo.jpg', 'elsewhere');
  await project.pass();
  const { to, changes } = await project.pass();
  assert.deepEqual([content(to), changes], [content(project.live), 0]);
  const linkable = [...linkableFiles(project.live, { linked: [UPLOADS], copied: [] })].map(({ path }) => path);
  assert.deepEqual(linkable, [`${UPLOADS}/a/photo.jpg`]);
});

test('a program on an overlay changes nothing live, and its edits in place are found', asRoot, async (t) => {
  const project = new Project(t);
  for (const name of ['deleted', 'replaced', 'owned', 'opened']) project.write(`b/${name}.jpg`, name);
  const before = content(project.live);
  await project.pass('trial');
  const data = await project.mounted();
  const at = (path: string): string => project.at(path, data);
  fs.appendFileSync(at('a/photo.jpg'), ', edited');
  fs.rmSync(at('b/deleted.jpg'));
  fs.writeFileSync(at('b/new'), 'new');
  fs.renameSync(at('b/new'), at('b/replaced.jpg'));
  fs.chownSync(at('b/owned.jpg'), 7, 7);
  fs.closeSync(fs.openSync(at('b/opened.jpg'), 'r+'));
  fs.renameSync(at('b'), at('c'));
  assert.deepEqual([...editedInLayers(data, project.live)], isClone ? [] : [`${UPLOADS}/a/photo.jpg`]);
  assert.deepEqual(content(project.live), before);

  await unmountLayers(data);
  await project.pass('trial');
  assert.deepEqual(content(await project.mounted()), before);
});

test('where a copy fits, a write in place changes no backup, and the next one has it', async (t) => {
  const project = Object.assign(new Project(t), { fits: true });
  await project.pass('trial');
  await project.pass();
  const [first, before] = [await project.backUp(), content(project.live)];
  assert.equal(fs.statSync(project.at('a/photo.jpg')).nlink, 1);
  assert.equal((await readManifest(first)).linked?.liveBytes, 0);

  overwrite(project.at('a/photo.jpg'));
  await project.pass(SNAPSHOT, { checksCopy: false });
  const [second, after] = [await project.backUp(), content(project.live)];
  assert.deepEqual(content((await project.restore(first, 'link-back')).data), before);
  assert.deepEqual(content((await project.restore(second)).data), after);
});

test('a rehearsal, the snapshot and all backups share one copy, also after a lost index', onlyHardLinks, async (t) => {
  const project = Object.assign(new Project(t), { fits: true });
  const copies = [join(project.root, 'links')];
  await project.pass('trial');
  for (const hasIndex of [true, true, false]) {
    copies.push((await project.pass(SNAPSHOT, { hasIndex })).to, inBackup(await project.backUp()));
    fs.chmodSync(project.at('a/photo.jpg'), fs.statSync(project.at('a/photo.jpg')).mode);
  }
  assert.equal(new Set(copies.map((copy) => inodeOf(project.at('a/photo.jpg', copy)))).size, 1);
});

test('a rehearsal takes no file that a symbolic link in the snapshot leads to', onlyHardLinks, async (t) => {
  const project = Object.assign(new Project(t), { fits: true });
  const [secrets, planted] = [join(project.root, 'secrets'), project.at('a', join(project.root, SNAPSHOT, 'data'))];
  fs.cpSync(project.at('a'), secrets, { recursive: true, preserveTimestamps: true });
  fs.mkdirSync(dirname(planted), { recursive: true });
  fs.symlinkSync(secrets, planted);
  await project.pass('trial');
  assert.equal(fs.statSync(join(secrets, 'photo.jpg')).nlink, 1);
});
