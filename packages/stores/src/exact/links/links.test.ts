import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { type TestContext, test } from 'node:test';
import * as fc from 'fast-check';
import { removeBackup } from '../../backups/directory.ts';
import { readContents } from '../../backups/paths/contents.ts';
import { extract } from '../../backups/paths/extract.ts';
import { readManifest } from '../../backups/read-archive.ts';
import { repack } from '../../backups/repack.ts';
import { unmountBelow } from '../../copy/trial/overlays.ts';
import { mirror } from '../mirror.ts';
import { INDEX_FILE, type MirrorEntry, writeIndex } from '../mirror-index.ts';
import { packExactParts } from '../pack-parts.ts';
import { facts, state as someState } from '../testing/backups.ts';
import { describeTree } from '../testing/trees.ts';
import { unpackExact } from '../unpack.ts';
import { editedInLayers } from './copied-up.ts';
import { mountLayers, setLowerLayer, unmountLayers } from './layers.ts';
import { canClone } from './linked-file.ts';
import { mayLinkBack, placeLinked } from './place.ts';
import { linkableFiles } from './rules.ts';
import { unshareBackups, unshareSetAside } from './unshare.ts';

const SEED = Number(process.env['IDUNN_TEST_SEED'] ?? 98);
/** A time at which every file counts as settled. */
const LATER_MS = 2 ** 48;
const UPLOADS = '/volumes/uploads';
const SNAPSHOT = '.idunn-snapshot';
const isClone = canClone(tmpdir(), tmpdir());
const onlyHardLinks = { skip: isClone && 'this file system has clones' };
const onlyClones = { skip: !isClone && 'this file system has no clones' };
const asRoot = { skip: process.geteuid?.() !== 0 && 'a mount needs root' };

/** A copy's files have more names than a restored tree's. */
const content = (top: string) => describeTree(top).map((entry) => ({ ...entry, links: 0 }));

class Project {
  readonly root = fs.mkdtempSync(join(tmpdir(), 'links-'));
  readonly live = join(this.root, 'data');
  readonly state = { ...someState, root: this.root };
  readonly #known = new Map<string, MirrorEntry>();
  /** Whether the disk has room for a copy of the uploads. */
  fits = false;
  #backups = 0;

  constructor(t?: TestContext) {
    t?.after(() => this.remove());
    this.write('a/photo.jpg', 'a photo');
    fs.utimesSync(this.at('a/photo.jpg'), 1e9, 1e9);
  }

  async remove(): Promise<void> {
    await unmountLayers(join(this.root, 'trial/data'));
    unmountBelow(this.root);
    fs.rmSync(this.root, { recursive: true });
  }

  at(path: string, top = this.live): string {
    return join(top, UPLOADS, path);
  }

  write(path: string, text: string | Uint8Array): void {
    fs.mkdirSync(dirname(this.at(path)), { recursive: true });
    fs.writeFileSync(this.at(path), text);
  }

  /** Runs one pass into the copy `name`. The copy `trial` has its links apart. */
  async pass(name = SNAPSHOT, { checksCopy = true, hasIndex = true, copied = [] as string[], open = [0] } = {}) {
    const [to, apartIn] = [join(this.root, name, 'data'), name === 'trial' ? join(this.root, 'links') : undefined];
    fs.mkdirSync(dirname(to), { recursive: true });
    const links = {
      rules: { linked: [UPLOADS], copied },
      isClone,
      hardLinked: this.fits || isClone ? [] : [UPLOADS],
      otherCopies: [join(this.root, name === 'trial' ? `${SNAPSHOT}/data` : 'links')],
      looksAtEach: checksCopy || ((this.fits || isClone) && !apartIn),
      open: new Set(open),
      apartIn,
    };
    const how = { beganMs: LATER_MS, mapped: new Set<number>(), checksCopy, mayBeLinked: !apartIn, onChunk() {} };
    const result = await mirror({ from: this.live, to, links, ...how }, hasIndex ? this.#known.get(name) : undefined);
    this.#known.set(name, result.top);
    await writeIndex(join(dirname(to), INDEX_FILE), to, { top: result.top, isDurable: false });
    this.#awaitTick();
    return { ...result, to };
  }

  async mounted(): Promise<string> {
    const data = join(this.root, 'trial/data');
    fs.mkdirSync(join(this.root, 'links'), { recursive: true });
    await setLowerLayer(data, join(this.root, 'links'));
    await mountLayers(data);
    return data;
  }

  /** Mounts another file system, until the project is removed. */
  addDisk(directory: string): string {
    fs.mkdirSync(directory);
    execFileSync('mount', ['-t', 'tmpfs', 'tmpfs', directory]);
    return directory;
  }

  async backUp(directory = this.root, root = join(this.root, SNAPSHOT)): Promise<string> {
    const file = join(directory, `${facts.target}_${++this.#backups}.parts`);
    fs.mkdirSync(file);
    const [shared, links] = [join(directory, 'shared'), { linked: [UPLOADS], copied: [] }];
    await packExactParts({ root, file, facts, shared, renewsParts: true, links });
    return file;
  }

  async restore(file: string, linked?: 'link-back', state = this.state) {
    const root = join(fs.mkdtempSync(join(this.root, 'restored-')), 'state');
    const unpacked = await unpackExact(file, root, state, undefined, linked);
    assert.ok(unpacked.ok, JSON.stringify(unpacked));
    const data = join(root, 'data');
    if (unpacked.value.linked)
      await placeLinked({ from: { backup: file }, to: data, stateRoot: this.root, setAside: join(this.root, 'aside') });
    return { data, warnings: unpacked.value.warnings ?? [] };
  }

  isLinked(path: string, copy: string): boolean {
    return fs.statSync(this.at(path, copy)).ino === fs.statSync(this.at(path)).ino;
  }

  /** Passes here count every ctime as settled, which is true once the kernel's clock has moved on. */
  #awaitTick(): void {
    const tick = (): number => {
      fs.writeFileSync(join(this.root, 'tick'), 'x');
      return fs.statSync(join(this.root, 'tick')).ctimeMs;
    };
    for (const first = tick(); tick() === first;);
  }
}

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
  for (const name of ['a', 'b']) fs.mkdirSync(project.at(name, to), { recursive: true });
  fs.rmSync(project.at('b/photo.jpg', join(file, 'linked/data')));
  await assert.rejects(placeLinked({ from: { backup: file }, to, stateRoot: project.root }), /ENOENT/);
  assert.equal(fs.statSync(project.at('a/photo.jpg')).uid, 7);
});

test('a backup that lacks a linked file, or reaches one by a symbolic link, is damaged', async (t) => {
  const project = new Project(t);
  await project.pass();
  const file = await project.backUp();
  const whyRefused = async (name: string): Promise<string> => {
    const unpacked = await unpackExact(file, join(project.root, name), project.state, undefined, 'none');
    return unpacked.ok ? '' : unpacked.refusal.reason;
  };
  const folder = project.at('a', join(file, 'linked/data'));
  fs.rmSync(join(folder, 'photo.jpg'));
  assert.match(await whyRefused('one'), /uploads\/a\/photo\.jpg is missing/);
  fs.rmdirSync(folder);
  fs.symlinkSync(project.at('a'), folder);
  assert.match(await whyRefused('two'), /uploads\/a is no directory of the backup/);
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

const inodeOf = (file: string): number => fs.statSync(file).ino;
const inBackup = (file: string): string => join(file, 'linked/data');

/** Changes a file's bytes, and keeps its size and its time. */
function overwrite(file: string): void {
  const { size, atime, mtime } = fs.statSync(file);
  fs.writeFileSync(file, Buffer.alloc(size, '#'), { flag: 'r+' });
  fs.utimesSync(file, atime, mtime);
}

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

test('a restore keeps the unchanged live files, and then shares nothing with them', onlyHardLinks, async (t) => {
  const project = Object.assign(new Project(t), { fits: true });
  for (const name of ['edited', 'deleted']) project.write(`a/${name}.jpg`, name);
  await project.pass();
  const [file, then] = [await project.backUp(), content(project.live)];
  overwrite(project.at('a/edited.jpg'));
  fs.rmSync(project.at('a/deleted.jpg'));
  const [replaced, kept] = [content(project.live), inodeOf(project.at('a/photo.jpg'))];

  const [{ data }, setAside] = [await project.restore(file, 'link-back'), join(project.root, 'aside')];
  fs.mkdirSync(setAside);
  fs.renameSync(project.live, join(setAside, 'data'));
  fs.renameSync(data, project.live);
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

test('a rehearsal takes no file that a symbolic link in the snapshot leads to', onlyHardLinks, async (t) => {
  const project = Object.assign(new Project(t), { fits: true });
  const [secrets, planted] = [join(project.root, 'secrets'), project.at('a', join(project.root, SNAPSHOT, 'data'))];
  fs.cpSync(project.at('a'), secrets, { recursive: true, preserveTimestamps: true });
  fs.mkdirSync(dirname(planted), { recursive: true });
  fs.symlinkSync(secrets, planted);
  await project.pass('trial');
  assert.equal(fs.statSync(join(secrets, 'photo.jpg')).nlink, 1);
});

const path = fc.array(fc.constantFrom('1', '2', 'c.log'), { minLength: 1, maxLength: 3 }).map((all) => all.join('/'));
const change = fc.record({ kind: fc.constantFrom('put', 'put', 'delete', 'move', 'database'), path, other: path });
const round = fc.record({
  fits: fc.boolean(),
  changes: fc.array(change, { maxLength: 5 }),
  how: fc.constantFrom({ checksCopy: false }, { checksCopy: false }, { checksCopy: true }, { hasIndex: false }),
});

/** Changes a tree as apps do that write no upload in place. A change that the tree does not allow is skipped. */
function apply(top: string, { kind, path: one, other }: typeof change extends fc.Arbitrary<infer T> ? T : never) {
  const at = (name: string): string => join(top, UPLOADS, name);
  try {
    if (kind === 'move') return fs.renameSync(at(one), at(other));
    fs.rmSync(at(one), { recursive: true, force: true });
    if (kind === 'delete') return;
    const file = kind === 'put' ? at(one) : at(`${one}/PG_VERSION`);
    fs.mkdirSync(dirname(file), { recursive: true });
    fs.writeFileSync(file, one + other);
  } catch (error) {
    assert.match(Object(error).code, /^E(?:NOENT|NOTDIR|ISDIR|EXIST|NOTEMPTY|INVAL)$/);
  }
}

test('after any changes, the snapshot equals the data, and every backup stays as it was', async () => {
  const run = fc.property(fc.array(round, { minLength: 2, maxLength: 5 }), async (rounds) => {
    const [project, backups] = [new Project(), new Map<string, unknown>()];
    for (const { changes, how, fits } of rounds) {
      project.fits = fits;
      for (const one of changes) apply(project.live, one);
      assert.deepEqual(content((await project.pass(SNAPSHOT, how)).to), content(project.live));
      if (backups.size < 2) backups.set(await project.backUp(), content(project.live));
    }
    for (const [file, then] of backups)
      assert.deepEqual(content((await project.restore(file, 'link-back')).data), then);
    await project.remove();
  });
  await fc.assert(run, { seed: SEED, numRuns: Number(process.env['IDUNN_TEST_RUNS'] ?? 12) });
});

test('after any changes to the data and on its overlay, the next overlay equals the data', asRoot, async () => {
  const run = fc.property(fc.array(fc.tuple(round, round), { minLength: 2, maxLength: 4 }), async (rounds) => {
    const project = new Project();
    for (const [live, onCopy] of rounds) {
      project.fits = live.fits;
      await project.pass('trial', { ...live.how, checksCopy: true });
      for (const one of live.changes) apply(project.live, one);
      await project.pass('trial', { checksCopy: false });
      const [data, before] = [await project.mounted(), content(project.live)];
      assert.deepEqual(content(data), before);
      for (const one of onCopy.changes) apply(data, one);
      assert.deepEqual(content(project.live), before);
      await unmountLayers(data);
    }
    await project.remove();
  });
  await fc.assert(run, { seed: SEED, numRuns: Number(process.env['IDUNN_TEST_RUNS'] ?? 12) });
});
