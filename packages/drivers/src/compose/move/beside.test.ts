import assert from 'node:assert/strict';
import { mkdirSync, mkdtempDisposableSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { TREE_PATH } from '../names.ts';
import { besideQuestions } from './beside.ts';
import { PLAIN_LABEL } from './plain-project.ts';

test('a take-over asks before it copies a writable folder beside the project, unless a tool made it', async () => {
  using root = mkdtempDisposableSync(join(tmpdir(), 'idunn-beside-'));
  const paths = ['data', '../media'];
  const mounts = paths.map((path, at) => ({
    Type: 'bind',
    Source: join(root.path, 'old', path),
    Destination: `/${at}`,
    RW: true,
  }));
  for (const { Source } of mounts) mkdirSync(Source, { recursive: true });
  const volumes = [...paths, '../new'].map((path, at) => ({
    type: 'bind',
    source: join(TREE_PATH, path),
    target: `/${at}`,
  }));
  async function askedIn(directory: string): Promise<readonly string[]> {
    const containers = [{ service: 'web', mounts, labels: { [PLAIN_LABEL.directory]: directory } }];
    const questions = await besideQuestions('shop', containers, { services: { web: { volumes } } });
    return questions.map(({ consent }) => consent);
  }
  assert.deepEqual(await askedIn('/srv/shop'), ['copy:../media']);
  assert.deepEqual(await askedIn('/etc/dokploy/compose/shop/code'), []);
});
