import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { existsSync, statSync } from 'node:fs';
import { chmod, mkdir, mkdtemp, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { readSmall, removeTree, writeSmall } from './files.ts';
import { SMALL_FILE_BYTES } from './give-way.ts';
import { walk } from './walk.ts';

/** Goes down and down, further than any path leads. */
const DIG = `for (let depth = 0; depth < 40; depth++) {
  const name = 'd'.repeat(200);
  require('node:fs').mkdirSync(name);
  process.chdir(name);
}`;

test('F1: no name that a step can give keeps a stage from being deleted', async (t) => {
  const root = await mkdtemp(join(tmpdir(), 'idunn-files-'));
  t.after(() => rm(root, { recursive: true, force: true }));
  const tree = join(root, 'tree');
  const kept = join(root, 'kept');
  await writeFile(kept, 'kept');
  await mkdir(join(tree, 'closed/inner'), { recursive: true });
  await symlink(kept, join(tree, 'link'));
  await writeFile(Buffer.concat([Buffer.from(`${tree}/`), Buffer.from([0xff, 0xfe, 0x0a])]), 'x');
  await mkdir(Buffer.concat([Buffer.from(`${tree}/dir-`), Buffer.from([0xc3, 0x28])]));
  execFileSync(process.execPath, ['-e', DIG], { cwd: tree });
  await chmod(join(tree, 'closed'), 0o000);
  await removeTree(tree);
  assert.equal(existsSync(tree), false);
  assert.equal(existsSync(kept), true);
  await removeTree(tree);
});

test('a name that is no text is told as one, and nothing is read through it', async (t) => {
  const root = await mkdtemp(join(tmpdir(), 'idunn-files-'));
  t.after(() => rm(root, { recursive: true, force: true }));
  await writeFile(join(root, 'plain'), 'x');
  await writeFile(Buffer.concat([Buffer.from(`${root}/`), Buffer.from([0xff])]), 'x');
  const entries = await walk(root);
  assert.deepEqual(
    entries.map(({ kind, path }) => [kind, path]),
    [
      ['other', '\u{fffd}'],
      ['file', 'plain'],
    ],
  );
});

test('a small file is written with its exact mode, and neither a link nor a pipe is taken for one', async (t) => {
  const root = await mkdtemp(join(tmpdir(), 'idunn-files-'));
  t.after(() => rm(root, { recursive: true, force: true }));
  const at = (name: string): string => join(root, name);
  writeSmall(at('small'), Buffer.from('bytes'), 0o777);
  assert.deepEqual([String(readSmall(at('small'))), statSync(at('small')).mode & 0o777], ['bytes', 0o777]);
  await writeFile(at('large'), Buffer.alloc(SMALL_FILE_BYTES + 1));
  execFileSync('mkfifo', [at('pipe')]);
  assert.deepEqual([readSmall(at('large')), readSmall(at('pipe'))], [null, null]);
  await symlink(at('small'), at('link'));
  assert.throws(() => readSmall(at('link')), { code: 'ELOOP' });
  assert.throws(() => writeSmall(at('link'), Buffer.from('other'), 0o644), { code: 'EEXIST' });
});
