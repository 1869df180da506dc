import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import {
  existsSync,
  linkSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { type TestContext, test } from 'node:test';
import type { ReplaceRequest } from '@idunn/authority';
import { must } from '@idunn/authority/testing';
import { type Outcome, ok, questionsOf, systemTimers } from '@idunn/kernel';
import { Scratch } from '../backups/scratch.ts';
import { entryOfPlace } from './names.ts';
import { OUTSIDE_AREA, placesFile } from './places.ts';
import { OutsideRestorer } from './restorer.ts';
import { writePlace } from './trees.ts';

type Files = Readonly<Record<string, string>>;

const NAME = '/srv/app';
const { signal } = new AbortController();

function plant(top: string, files: Files): void {
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(top, path)), { recursive: true });
    writeFileSync(join(top, path), text);
  }
}

/** A place with the files `now`, and an unpacked backup in which it has `saved`. */
function site(t: TestContext, saved: Files, now: Files) {
  const home = mkdtempSync(join(tmpdir(), 'idunn-outside-'));
  t.after(() => rmSync(home, { recursive: true }));
  const [root, live, unpacked, aside] = [join(home, 'root'), join(home, 'app'), join(home, 'new'), join(home, 'old')];
  const entry = join(OUTSIDE_AREA, entryOfPlace(NAME));
  plant(join(unpacked, entry), saved);
  plant(live, now);
  mkdirSync(join(root, 'data'), { recursive: true });
  writeFileSync(placesFile({ root }), JSON.stringify([{ name: NAME, source: live }]));
  const restorer = new OutsideRestorer(new Scratch(join(home, 'scratch'), systemTimers));
  const plan = { target: 'app', state: { root, stores: [], project: { unprotected: [NAME] } } };
  const requestOf = (more: object) => ({ id: 'one', plan, file: '/backup', ...more }) as unknown as ReplaceRequest;
  const finish = (more = {}) => restorer.finish(requestOf(more), ok({ keptIn: [] }), signal);
  async function restore(more = {}) {
    const prepared = await restorer.prepare(requestOf(more), { root: unpacked }, signal);
    if (!prepared.ok) return prepared;
    mkdirSync(aside);
    renameSync(join(root, 'data'), join(aside, 'data'));
    renameSync(join(unpacked, 'data'), join(root, 'data'));
    return finish(more);
  }
  const read = (path: string, top = live): string => readFileSync(join(top, path), 'utf8');
  const check = (more = {}) => restorer.check(requestOf(more), { root: unpacked }, signal);
  return { home, root, live, kept: join(aside, entry), check, restore, finish, read };
}

const consentsOf = (outcome: Outcome<unknown>): readonly string[] =>
  outcome.ok ? [] : questionsOf(outcome.refusal).map(({ consent }) => consent);

test('a restore that only adds asks nothing, and keeps a socket and a hard link', async (t) => {
  const { home, root, live, restore, read } = site(t, { same: 'same', 'deep/gone': 'back' }, { same: 'same' });
  linkSync(join(live, 'same'), join(home, 'twin'));
  const server = createServer().listen(join(live, 'socket'));
  t.after(() => server.close());
  await once(server, 'listening');
  must(await restore());
  assert.equal(read('deep/gone'), 'back');
  assert.deepEqual([statSync(join(live, 'same')).nlink, existsSync(join(live, 'socket'))], [2, true]);
  assert.deepEqual(readdirSync(join(root, 'data')), []);
});

test('a file that was changed or added is neither overwritten nor deleted unasked', async (t) => {
  for (const now of [{ a: 'new' }, { a: 'old', b: 'new' }, { 'a/b': 'new' }]) {
    const { restore, read } = site(t, { a: 'old' }, now);
    assert.deepEqual(consentsOf(await restore({ accept: ['overwrite:/srv'] })), [`overwrite:${NAME}`]);
    for (const [path, text] of Object.entries(now)) assert.equal(read(path), text);
  }
});

test('with consent the place becomes the backup’s, follows no link, and the old data holds what it had', async (t) => {
  const { home, live, kept, restore, finish, read } = site(t, { a: 'old', 'd/x': 'old' }, { a: 'new', b: 'new' });
  plant(join(home, 'other'), { x: 'other' });
  symlinkSync(join(home, 'other'), join(live, 'd'));
  const accept = [`overwrite:${NAME}`];
  must(await restore({ accept }));
  must(await finish({ accept }));
  assert.deepEqual([readdirSync(live), read('a'), read('d/x')], [['a', 'd'], 'old', 'old']);
  assert.deepEqual([read('a', kept), read('b', kept), read('other/x', home)], ['new', 'new', 'other']);
});

test('an undo leaves a changed place as it is, and says so again after a crash', async (t) => {
  const { restore, finish, read } = site(t, { a: 'old', gone: 'old' }, { a: 'new' });
  const undo = { replaced: { afterFailure: true } };
  for (const outcome of [await restore(undo), await finish(undo)])
    assert.match(must(outcome).warnings?.join() ?? '', /\/srv\/app stays as the failed version left it/);
  assert.equal(read('a'), 'new');
  assert.throws(() => read('gone'));
});

test('a place that the plan does not mount is not written', async (t) => {
  const { root, live, restore } = site(t, { a: 'old' }, {});
  rmSync(placesFile({ root }));
  assert.match(must(await restore()).warnings?.join() ?? '', /\/srv\/app was not restored/);
  assert.equal(existsSync(live), false);
});

const asRoot = { skip: process.geteuid?.() !== 0 && 'a mount needs root' };

for (const [options, obstacle] of [
  ['size=64k', /because it needs .* more, and its disk has .* to spare/],
  // The file would just fit, and any other write would then stop the restore after the swap.
  ['size=108k', /because it needs .* more/],
  ['ro', /because it is read-only/],
] as const)
  for (const inside of ['', 'disk'])
    test(`a place with a disk of ${options} at /${inside} is asked about, and an undo skips it`, asRoot, async (t) => {
      const { live, check, restore } = site(t, { 'disk/large': 'x'.repeat(100_000) }, {});
      mkdirSync(join(live, inside), { recursive: true });
      execFileSync('mount', ['-t', 'tmpfs', '-o', `${options},mode=755`, 'tmpfs', join(live, inside)]);
      using _ = { [Symbol.dispose]: () => void execFileSync('umount', [join(live, inside)]) };
      for (const accept of [[], [`overwrite:${NAME}`]])
        assert.deepEqual(consentsOf(await check({ accept })), [`no-restore:${NAME}`]);
      must(await check({ accept: [`no-restore:${NAME}`] }));
      assert.match(must(await restore({ replaced: { afterFailure: true } })).warnings?.join() ?? '', obstacle);
      assert.deepEqual(readdirSync(join(live, inside)), []);
    });

test('a place on the data’s disk is written although another writer has filled that disk', asRoot, async (t) => {
  const disk = mkdtempSync(join(tmpdir(), 'idunn-outside-'));
  t.after(() => rmSync(disk, { recursive: true }));
  execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=512k', 'tmpfs', disk]);
  using _ = { [Symbol.dispose]: () => void execFileSync('umount', [disk]) };
  const [copy, live] = [join(disk, 'copy'), join(disk, 'live')];
  const saved = { grown: 'g'.repeat(100_000), 'new/file': 'n'.repeat(100_000), same: 'same' };
  plant(copy, saved);
  plant(live, { grown: 'g', same: 'same', added: 'since' });
  assert.throws(() => writeFileSync(join(disk, 'log'), 'x'.repeat(600_000)), { code: 'ENOSPC' });

  // The second call is that of a daemon which has died before it removed the copy.
  for (let call = 0; call < 2; call++) await writePlace({ live, copy, parts: [''], mayDelete: true });
  rmSync(copy, { recursive: true });
  assert.deepEqual(readdirSync(live).toSorted(), ['grown', 'new', 'same']);
  for (const [path, text] of Object.entries(saved)) assert.ok(readFileSync(join(live, path), 'utf8') === text, path);
});
