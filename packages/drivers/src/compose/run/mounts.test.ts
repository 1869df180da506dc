import assert from 'node:assert/strict';
import { mkdirSync, mkdtempDisposableSync, readdirSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import type { ComposeContext } from '../context.ts';
import type { RunnableProject } from '../ports.ts';
import { prepareMounts } from './mounts.ts';

test('a stored file that is removed leaves no empty file in its mounted folder', async () => {
  using root = mkdtempDisposableSync(join(tmpdir(), 'idunn-mounts-'));
  const [data, tree] = [join(root.path, 'data'), join(root.path, 'tree')];
  mkdirSync(tree);
  const context = { artifactPath: () => tree, ids: { fresh: () => 'one' } } as unknown as ComposeContext;
  const keys = join(data, 'files/keys');
  const namesWith = async (...names: readonly string[]) => {
    const project = {
      placement: { data, privateDirectory: root.path, isCopy: true },
      model: { services: { web: { volumes: [{ type: 'bind', source: keys, target: '/keys', read_only: true }] } } },
      uploads: new Map(names.map((name) => [`keys/${name}`, Buffer.from(name)])),
    } as unknown as RunnableProject;
    assert.equal((await prepareMounts(context, project)).ok, true);
    return readdirSync(keys).toSorted();
  };
  assert.deepEqual(await namesWith('ann', 'bob'), ['ann', 'bob']);
  assert.deepEqual(await namesWith('ann'), ['ann']);
});
