import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { existsSync, globSync, mkdtempDisposableSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { contents, copyManual, linkFault } from '../../scripts/lib/manual.mjs';
import { REDIRECTS, writeHtmlRedirects } from '../../scripts/lib/redirects.mjs';
import { referencePages } from '../../scripts/lib/reference.ts';
import { keysOf } from '../../scripts/lib/reference-keys.ts';
import { NO_RELEASE, RELEASES } from '../e2e/lib/released.ts';
import { ROOT, readRepository } from './lib/repository.ts';

const read = (path: string): string => readFileSync(join(ROOT, path), 'utf8');

test('docs/README.md, and so the sidebar, lists every page', () => {
  const listed = new Set(contents().flatMap(({ entries }) => entries.map(({ page }) => page)));
  const left = globSync('docs/**/*.md', { cwd: ROOT }).filter((page) => !listed.has(page));
  assert.deepEqual(left, ['docs/README.md']);
});

test('every relative link of a page leads to a file and heading that exist', () => {
  assert.match(linkFault('docs/reference/cli.md', 'nothing.md') ?? '', /there is no docs\/reference\/nothing\.md/);
  assert.match(linkFault('docs/reference/cli.md', '#nothing') ?? '', /no such heading/);
  const pages = globSync(['*.md', 'docs/**/*.md', '{packages,examples}/*/README.md', 'packages/*/src/**/README.md'], {
    cwd: ROOT,
  });
  const links = pages.flatMap((page) =>
    (read(page).match(/(?<=\]\()[\w./#-]+(?=\))/g) ?? []).map((href) => linkFault(page, href)),
  );
  assert.ok(links.length > 100);
  assert.deepEqual(links.filter(Boolean), []);
});

test('docs/reference is what the definitions say', async () => {
  const stale = Object.entries(await referencePages()).filter(([name, page]) => read(name) !== page);
  assert.deepEqual(
    stale.map(([name]) => name),
    [],
    'run npm run reference',
  );
});

test('a key has its type, default and limits, and says which form of its table has it', () => {
  const form = (kind: string, more: object) => ({
    type: 'object',
    properties: { kind: { const: kind }, ...more },
    required: ['kind'],
  });
  const oneOf = [form('a', { wait_ms: { type: 'integer', minimum: 1, maximum: 5_000, default: 10 } }), form('b', {})];
  const keys = keysOf({ type: 'object', properties: { step: { type: 'array', maxItems: 4, items: { oneOf } } } });
  assert.deepEqual(keys.map(Object.values), [
    ['step', 'list of table', '–', 'at most 4 items'],
    ['step[].kind', '`"a"` or `"b"`', 'required', ''],
    ['step[].wait_ms', 'integer', '`10`', '1 to 5,000; with `kind` `"a"`'],
  ]);
});

test('the site’s generator is no dependency of Idunn, and its lock names no registry', () => {
  assert.doesNotMatch(read('package-lock.json'), /vitepress|"site"/);
  assert.doesNotMatch(read('site/package-lock.json'), /"resolved"/);
});

test('every page that a message names is there', () => {
  const literals = [...readRepository().files.values()].flatMap((file) =>
    file.role === 'product' ? file.literals : [],
  );
  const named = literals.flatMap(({ text }) => text.match(/docs\/[a-z/-]+\.md(?:#[\w-]+)?/g) ?? []);
  assert.ok(named.length > 30);
  assert.deepEqual(named.map((path) => linkFault('README.md', path)).filter(Boolean), []);
});

test('the package has every page that a message of a released version names', { skip: NO_RELEASE }, () => {
  using directory = mkdtempDisposableSync(join(tmpdir(), 'idunn-manual-'));
  copyManual(directory.path);
  const grep = ['grep', '-hF', 'docs/', ...RELEASES, '--', 'packages/*/src/*.ts', ':!*.test.ts', ':!*/testing/*'];
  const code = execFileSync('git', grep, { cwd: ROOT, encoding: 'utf8' }).replace(/^ *(?:\/?\*|\/\/).*/gm, '');
  const named = new Set(code.match(/docs\/[a-z/-]+\.md/g));
  assert.ok(named.has('docs/root-mode.md'));
  assert.deepEqual(
    [...named].filter((page) => !existsSync(join(directory.path, page))),
    [],
  );
});

test('each redirect leads to a page that exists, in the package and on the site', () => {
  using directory = mkdtempDisposableSync(join(tmpdir(), 'idunn-manual-'));
  const docs = join(directory.path, 'docs');
  copyManual(directory.path);
  writeHtmlRedirects(docs);
  for (const [name, page] of Object.entries(REDIRECTS)) {
    assert.equal(linkFault('docs/README.md', page), null);
    assert.ok(!existsSync(join(ROOT, `docs/${name}.md`)), `the redirect would replace the page ${name}`);
    const leadsTo = (ending: string, link: RegExp): string =>
      join(dirname(name), link.exec(readFileSync(join(docs, name + ending), 'utf8'))?.[1] ?? '');
    assert.equal(leadsTo('.md', /\]\((.+)\)/), page);
    assert.equal(leadsTo('.html', /url=([^"]+)"/), page.replace('.md', '.html'));
  }
  assert.deepEqual(globSync('docs/*.md', { cwd: ROOT }), ['docs/README.md']);
});
