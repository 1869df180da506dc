import assert from 'node:assert/strict';
import { mkdirSync, mkdtempDisposableSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { TREE_PATH } from '../names.ts';
import { readOnlyFiles, readOnlyQuestions } from './read-only.ts';

const READ_ONLY = ['certs', 'token', 'live', '../inbox', 'data/public'];

test('a take-over stores the untracked files that a project only reads, and asks about those it cannot', async () => {
  using root = mkdtempDisposableSync(join(tmpdir(), 'idunn-read-only-'));
  const [old, tree] = [join(root.path, 'old'), join(root.path, 'tree')];
  for (const path of [
    'certs/key',
    'certs/README',
    'token',
    'live/a',
    '../inbox/a',
    'data/public/a',
    '../tree/certs/README',
  ]) {
    mkdirSync(dirname(join(old, path)), { recursive: true });
    writeFileSync(join(old, path), path, { mode: 0o600 });
  }
  symlinkSync('../token', join(old, 'live/link'));
  const paths = [...READ_ONLY, 'data'].map((path, at) => ({ path, target: `/${at}`, isWritable: path === 'data' }));
  const mounts = paths.map(({ path, target, isWritable }) => ({
    Type: 'bind',
    Source: join(old, path),
    Destination: target,
    RW: isWritable,
  }));
  const volumes = paths.map(({ path, target, isWritable }) => ({
    type: 'bind',
    source: join(TREE_PATH, path),
    target,
    read_only: !isWritable,
  }));
  const containers = [{ service: 'web', mounts }];
  const storing = (stored: readonly string[]) => ({
    model: { services: { web: { volumes } } },
    reading: { tree, project: { untracked: Object.fromEntries(stored.map((path) => [path, { secret: 'a' }])) } },
  });

  const files = await readOnlyFiles(containers, storing([]));
  assert.deepEqual(
    files.map(({ path, content, mode }) => [path, atob(content), mode.slice(-3)]),
    [
      ['certs/key', 'certs/key', '600'],
      ['token', 'token', '600'],
    ],
  );
  const questions = await readOnlyQuestions('shop', containers, storing(files.map(({ path }) => path)));
  assert.deepEqual(
    questions.map(({ consent }) => consent),
    ['copy:./live', 'copy:../inbox'],
  );
});
