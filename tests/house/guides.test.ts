import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { fencesOf, ROOT } from '../../proofs/lib/manual/blocks.ts';

const MAX_GUIDE_WORDS = 900;

const guides = globSync('docs/guides/*.md', { cwd: ROOT }).toSorted();
const userPages = globSync(
  ['{README,CHANGELOG,SECURITY}.md', 'docs/README.md', 'docs/{tutorial,concepts,guides,reference}/*.md'],
  { cwd: ROOT },
).toSorted();

const read = (page: string): string => readFileSync(join(ROOT, page), 'utf8');

/** Counts the words of prose, headings and tables. Code blocks, the addresses of links and punctuation do not count. */
function countWords(text: string): number {
  const prose = text.replace(/^ *```[\s\S]*?^ *```$/gm, '').replace(/\]\([^)]*\)/g, '');
  return prose.split(/\s+/).filter((word) => /[\p{L}\p{N}]/u.test(word)).length;
}

function linksIntoPackages(page: string, text: string): readonly string[] {
  const addresses = text.match(/(?<=\]\(|\]: )[^\s)]+/g) ?? [];
  return addresses.filter((address) => join(page, '..', address).startsWith('packages/'));
}

/** Whether a `console` block has a line that is neither part of a command nor a bare `…`. */
function showsOutput(text: string): boolean {
  return fencesOf('', text)
    .filter(({ language }) => language === 'console')
    .flatMap((fence) => fence.text.replaceAll('\\\n', '').split('\n'))
    .some((line) => !/^ *[\w-]*\$ /.test(line) && /[\p{L}\p{N}]/u.test(line));
}

test(`a guide has at most ${MAX_GUIDE_WORDS} words outside its code blocks`, () => {
  assert.equal(countWords('# One\n\n```sh\nnot counted\n```\n\n| [two](a.md) | `three` |\n\n```text\nno\n```'), 3);
  assert.ok(guides.length > 0);
  const tooLong = guides
    .map((page) => ({ page, words: countWords(read(page)) }))
    .filter(({ words }) => words > MAX_GUIDE_WORDS)
    .map(({ page, words }) => `${page} has ${words} words: split it, or move details to the reference`);
  assert.ok(tooLong.length === 0, tooLong.join('\n'));
});

test('no page for users links into packages/, whose READMEs are not installed', () => {
  const sample = '[a](packages.md) and [b](../../packages/a/README.md#b)';
  assert.deepEqual(linksIntoPackages('docs/guides/a.md', sample), ['../../packages/a/README.md#b']);
  const links = userPages.flatMap((page) => linksIntoPackages(page, read(page)).map((to) => `${page} links ${to}`));
  assert.ok(links.length === 0, links.join('\n'));
});

test('each guide shows a command with its output', () => {
  assert.equal(showsOutput('```console\n$ ls\nnotes\n```'), true);
  assert.equal(showsOutput('```console\n$ ls \\\n  notes\n…\nserver$ ls\n```\n\n```sh\nls\n```'), false);
  const lacking = guides.filter((page) => !showsOutput(read(page)));
  assert.ok(lacking.length === 0, lacking.map((page) => `${page} has no console block with output`).join('\n'));
});
