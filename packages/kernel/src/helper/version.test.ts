import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { chmodSync, cpSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { versionOfSources } from './version.ts';

const ROOT = join(import.meta.dirname, '../../../..');

/** A repository with one commit, and with the files by which Idunn's own sources know their commit. */
function makeClone(t: TestContext) {
  const root = mkdtempSync(join(tmpdir(), 'idunn-version-'));
  t.after(() => rmSync(root, { recursive: true, force: true }));
  const env = { PATH: process.env['PATH'], GIT_COMMITTER_DATE: '2027-01-03T05:20:55+02:00' };
  const identity = ['-c', 'user.name=ada', '-c', 'user.email=ada@example.org'];
  const git = (...words: string[]): string =>
    execFileSync('git', [...identity, ...words], { cwd: root, env, encoding: 'utf8', stdio: 'pipe' });
  cpSync(join(ROOT, '.gitattributes'), join(root, '.gitattributes'));
  cpSync(join(ROOT, 'packages/kernel/commit.txt'), join(root, 'packages/kernel/commit.txt'));
  for (const file of ['main.ts', 'package-lock.json']) writeFileSync(join(root, file), '1');
  git('init');
  git('add', '.');
  git('commit', '--message', 'one');
  /** The sources without Git, inside the repository. */
  const exported = (): string => {
    const directory = mkdtempSync(join(root, 'export-'));
    git('archive', '--output', `${directory}.tar`, 'HEAD');
    execFileSync('tar', ['-xf', `${directory}.tar`, '-C', directory]);
    return directory;
  };
  return { root, git, exported, named: `1.2.0+20270103T0320.${git('rev-parse', 'HEAD').slice(0, 8)}` };
}

test('a clone, a work tree and an export name their commit, and only the release’s own tag makes it plain', (t) => {
  const { root, git, exported, named } = makeClone(t);
  git('worktree', 'add', '--detach', 'tree');
  const versions = () => [root, join(root, 'tree'), exported()].map((one) => versionOfSources(one, '1.2.0'));
  git('tag', 'v1.2.0-rc1');
  git('branch', 'release/v1.2.0');
  assert.deepEqual(versions(), [named, named, named]);
  git('tag', '--annotate', '--message', 'release', 'v1.2.0');
  assert.deepEqual(versions(), ['1.2.0', '1.2.0', '1.2.0']);
});

test('an uncommitted change shows, also on a tag, but what npm does to a clone does not', (t) => {
  const { root, git, named } = makeClone(t);
  git('tag', 'v1.2.0');
  writeFileSync(join(root, 'package-lock.json'), '2');
  writeFileSync(join(root, 'idunn-1.2.0.tgz'), '');
  chmodSync(join(root, 'main.ts'), 0o755);
  assert.equal(versionOfSources(root, '1.2.0'), '1.2.0');
  writeFileSync(join(root, 'main.ts'), '2');
  assert.equal(versionOfSources(root, '1.2.0'), `${named}.modified`);
});

test('copied sources pass neither for a release nor for the repository around them', (t) => {
  const { root } = makeClone(t);
  mkdirSync(join(root, 'copy'));
  cpSync(join(root, 'packages'), join(root, 'copy/packages'), { recursive: true });
  assert.equal(versionOfSources(join(root, 'copy'), '1.2.0'), '1.2.0+unknown');
});
