import assert from 'node:assert/strict';
import { mkdtempDisposable, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import type { StaticPlan } from '@idunn/config';
import { questionsOnHostSettings } from './netlify.ts';
import { choose } from './server/choose.ts';
import type { Release } from './server/release.ts';

async function asked(path: string, text: string, route: object = {}, values: Record<string, string> = {}) {
  await using root = await mkdtempDisposable(join(tmpdir(), 'idunn-site-'));
  await writeFile(join(root.path, path), text);
  const plan = { target: 'docs', route, site: { headers: [{ path: '/*', values }] } } as unknown as StaticPlan;
  const questions = await questionsOnHostSettings(plan, root.path, [{ path }]);
  return questions.map(({ consent, danger }) => `${consent} ${danger}`).join();
}

test('D5: a password in _headers is a question until the route has one, and is never quoted', async () => {
  const headers = '/*\n  Basic-Auth: ada:hush\n';
  assert.match(await asked('_headers', headers), /^ignore:_headers .*need no password/);
  assert.doesNotMatch(await asked('_headers', headers), /hush/);
  assert.equal(await asked('_headers', headers, { password: {} }), '');
});

test('a protective header is a question until the recipe sets it, and a framework’s caching is none', async () => {
  const headers = '/*\n  X-Frame-Options: DENY\n';
  assert.match(await asked('_headers', headers), /lack x-frame-options/);
  assert.equal(await asked('_headers', headers, {}, { 'X-Frame-Options': 'DENY' }), '');
  assert.equal(
    await asked('_headers', '/_app/*\n  Cache-Control: no-cache\n  X-Robots-Tag: noindex\n# Basic-Auth: a'),
    '',
  );
});

test('only a redirect that closes a path is a question', async () => {
  assert.match(await asked('_redirects', '/admin/* 200! Role=admin'), /^ignore:_redirects/);
  assert.match(await asked('_redirects', '/drafts/* /404.html 404!'), /^ignore:_redirects/);
  assert.equal(await asked('_redirects', '/* /index.html 200\n/old /new 301!\n/* /404.html 404'), '');
});

test('the files are not served, also not compressed', () => {
  const tree = { find: (path: string) => (path.endsWith('.html') ? null : {}), lists: () => false };
  const release = { tree, beside: tree, dotfiles: [], fallback: null } as unknown as Release;
  assert.deepEqual(
    ['/_headers', '//%5Fheaders.gz', '/_redirects', '/docs/_headers'].map(
      (url) => choose(release, [], url, {}, 0).kind,
    ),
    ['missing', 'missing', 'missing', 'file'],
  );
});
