import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { removeTree } from './tree.ts';

test('concurrent removals of one tree, and of a part of it, all succeed', async (t) => {
  const parent = mkdtempSync(join(tmpdir(), 'idunn-tree-'));
  t.after(() => rmSync(parent, { recursive: true, force: true }));
  const tree = join(parent, 'tree');
  for (let index = 0; index < 50; index += 1) {
    mkdirSync(join(tree, `part/${index}`), { recursive: true });
    writeFileSync(join(tree, `part/${index}/file`), '');
  }

  await Promise.all([removeTree(tree), removeTree(tree), removeTree(join(tree, 'part'))]);

  assert.deepEqual(readdirSync(parent), []);
});
