import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { test } from 'node:test';
import { SNAPSHOT_ROOT } from '@idunn/kernel/text';
import { blobIdOf, packSnapshot } from './snapshot.ts';

test('Git’s strict check accepts a snapshot, and its root has the id that bindings hold', async () => {
  await using work = await mkdtempDisposable(join(tmpdir(), 'idunn-snapshot-'));
  const git = (words: string[], input?: Buffer) => String(execFileSync('git', words, { cwd: work.path, input }));
  const bytes = Buffer.alloc(300_000, 'text');
  const paths = ['a-b', 'a.b', 'a/b/c', 'a0', 'ä ö'];
  const files = paths.toReversed().map((path) => ({ path, mode: '100644' as const, id: blobIdOf(bytes) }));
  const about = { parent: SNAPSHOT_ROOT, author: 'folder', subject: 'Add', atMs: 1_500 } as const;
  const { commit, pack } = packSnapshot({ ...about, files, contents: [bytes, bytes] });
  git(['init', '--quiet', '--bare']);
  git(['index-pack', '--stdin', '--strict'], await buffer(pack));
  assert.deepEqual(git(['ls-tree', '-rz', '--name-only', commit]).split('\0'), [...paths, '']);
  assert.equal(git(['show', `${commit}:a/b/c`]), String(bytes));
  assert.equal(git(['rev-parse', `${commit}^`]).trim(), SNAPSHOT_ROOT);
});
