import assert from 'node:assert/strict';
import { test } from 'node:test';
import { matches, partName, previewName, pullOf, refOfBranch, refsOfPull, titleOf } from './names.ts';

const NAME = /^[a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?$/;
const BRANCHES = [
  'fix/a',
  'Fix-A',
  'fix_a',
  'fix-a',
  '修复',
  '😀',
  '-',
  "x';DROP--",
  '$(id)',
  'é',
  'e\u0301',
  'pr-12',
  'a'.repeat(200),
  `${'a'.repeat(200)}b`,
];

test('every branch gets a name of its own that is a service name and a DNS label', () => {
  for (const service of ['s', 'shop', `${'long-'.repeat(12)}end`]) {
    const names = [...BRANCHES.map(refOfBranch), ...refsOfPull(12)].map((ref) => previewName(service, ref));
    const parts = ['redis', 'r'.repeat(40), `${'r'.repeat(40)}2`].flatMap((part) => [`${service}-${part}`, part]);
    const all = names.flatMap((name) => [name, ...parts.map((part) => partName(name, service, part))]);
    assert.equal(new Set(all).size, all.length);
    for (const name of all) assert.match(name, NAME);
  }
  assert.match(previewName('shop', refOfBranch('Fix/Größe')), /^shop-fix-gro-e-[0-9a-f]{6}$/);
});

test('a branch that is named like a pull request is none', () => {
  assert.equal(pullOf(refOfBranch('refs/pull/12/head')), null);
  assert.deepEqual(refsOfPull(12).map(titleOf), ['pull request 12', 'pull request 12']);
});

test('only * is special in a pattern', () => {
  const matched = (pattern: string) => ['a', 'aa', 'fix/a', 'fix/a/b', 'fixXa'].filter((one) => matches(pattern, one));
  assert.deepEqual(['fix/*', '*a', 'a*a', 'f*/*/*', 'fix.a', 'a'].map(matched), [
    ['fix/a', 'fix/a/b'],
    ['a', 'aa', 'fix/a', 'fixXa'],
    ['aa'],
    ['fix/a/b'],
    [],
    ['a'],
  ]);
});
