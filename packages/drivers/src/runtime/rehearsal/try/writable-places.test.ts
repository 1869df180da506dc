import assert from 'node:assert/strict';
import { mkdir, mkdtemp, readFile, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { removeTree } from '@idunn/kernel/ownership';
import { makeWritablePlaces } from './writable-places.ts';

test('a nested store is not filled through a link that the outer one brought', async (t) => {
  const top = await mkdtemp(join(tmpdir(), 'idunn-places-'));
  t.after(() => removeTree(top));
  const [tree, outside] = [join(top, 'app'), join(top, 'outside')];
  for (const directory of ['one/b', 'two']) await mkdir(join(tree, directory), { recursive: true });
  await writeFile(outside, 'untouched');
  await symlink(outside, join(tree, 'one/b/f'));
  await writeFile(join(tree, 'two/f'), 'changed');
  await makeWritablePlaces(join(top, 'trial/copies/copy'), {
    root: join(top, 'none'),
    tree,
    runs: null,
    isOverlaid: false,
    stores: [
      { id: 'a', kind: 'files', path: 'a' },
      { id: 'b', kind: 'files', path: 'a/b' },
    ],
    writable: {
      artifact: 'app',
      scratch: [],
      mounts: [
        { store: 'a', path: 'one' },
        { store: 'b', path: 'two' },
      ],
    },
  });
  assert.equal(await readFile(outside, 'utf8'), 'untouched');
});
