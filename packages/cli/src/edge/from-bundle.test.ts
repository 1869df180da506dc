import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { repositoryFromBundles } from './from-bundle.ts';

test('an origin of several targets comes back with the newest commit that any of them fetched', async (t) => {
  const work = mkdtempSync(join(tmpdir(), 'from bundle-'));
  t.after(() => rmSync(work, { recursive: true }));
  const git = (...words: string[]): string =>
    execFileSync('git', ['-C', work, '-c', 'user.name=A', '-c', 'user.email=a@example.org', ...words]).toString();
  git('init', '--quiet');
  const [older, newer] = ['older', 'newer'].map((name) => {
    writeFileSync(join(work, 'file'), name);
    git('add', 'file');
    git('commit', '--quiet', '--message', name);
    git('update-ref', 'refs/idunn/head', 'HEAD');
    git('bundle', 'create', '--quiet', name, 'refs/idunn/head');
    return { ref: 'refs/heads/main', bundle: join(work, name) };
  });
  assert.ok(older !== undefined && newer !== undefined);
  assert.ok((await repositoryFromBundles(join(work, 'a/shop'), [newer, older])).ok);
  assert.equal(readFileSync(join(work, 'a/shop/file'), 'utf8'), 'newer');
  const stable = { ...older, ref: 'refs/heads/stable' };
  assert.ok((await repositoryFromBundles(join(work, 'shop.git'), [older, newer, stable])).ok);
  assert.equal(
    git('-C', 'shop.git', 'for-each-ref', '--format=%(refname:short) %(subject)'),
    'main newer\nstable older\n',
  );
});
