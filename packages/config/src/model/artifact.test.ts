import assert from 'node:assert/strict';
import { test } from 'node:test';
import { digestBytes } from '@idunn/kernel';
import { regularFile } from './artifact.ts';

const file = (path: string, link?: string) => ({
  path,
  digest: digestBytes(path),
  bytes: 1,
  executable: false,
  ...(link === undefined ? {} : { link }),
});

test('a file is found below a linked directory, as the kernel would find it', () => {
  const real = 'node_modules/.pnpm/a@1/node_modules/a/cli.js';
  const files = [
    file(real),
    file('node_modules/.pnpm/a@1/node_modules/b.js'),
    file('node_modules/b.js'),
    file('node_modules/a', '.pnpm/a@1/node_modules/a'),
    file('node_modules/.bin/a', '../a/cli.js'),
    file('beside', 'node_modules/a/../b.js'),
    file('loop', 'loop/x'),
  ];
  const found = (path: string): string | undefined => regularFile(files, path)?.path;
  assert.equal(found('node_modules/a/cli.js'), real);
  assert.equal(found('node_modules/.bin/a'), real);
  assert.equal(found('beside'), 'node_modules/.pnpm/a@1/node_modules/b.js');
  for (const path of ['node_modules/a', 'node_modules/a/none', `${real}/x`, 'loop'])
    assert.equal(found(path), undefined);
  assert.equal(regularFile([file('')], '')?.path, '');
});
