import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { randomIds } from '@idunn/kernel';
import type { ComposeContext } from '../context.ts';
import { clearCopy, copiesRemoved, onCopy, removeLeftoverCopies } from './copy.ts';

function write(file: string): string {
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, '');
  return file;
}

const makeImmutable = (file: string): boolean => spawnSync('chattr', ['+i', write(file)]).status === 0;

function removeAll(directory: string): void {
  spawnSync('chattr', ['-R', '-i', directory]);
  rmSync(directory, { recursive: true });
}

function canMakeImmutable(): boolean {
  const directory = mkdtempSync(join(tmpdir(), 'idunn-copies-'));
  const isPossible = makeImmutable(join(directory, 'file'));
  removeAll(directory);
  return isPossible;
}

const skip = !canMakeImmutable() && 'needs root, and a file system with chattr +i';

test('files of a copy that cannot be removed block neither the next copy nor the sweep', { skip }, async (t) => {
  const root = mkdtempSync(join(tmpdir(), 'idunn-copies-'));
  const socket = join(root, 'docker.sock');
  const docker = createServer(({ url = '' }, answer) => answer.end(url.includes('/volumes') ? '{"Volumes":[]}' : '[]'));
  await once(docker.listen(socket), 'listening');
  t.after(() => {
    docker.close();
    removeAll(root);
  });
  assert.ok(makeImmutable(join(root, 'projects/blog/copies/trial/stand-ins/stuck')));
  write(join(root, 'projects/shop/copies/trial/data/file'));
  const warnings: string[] = [];
  const context = {
    fleet: 'main',
    directories: { state: root, runtime: join(root, 'run') },
    engine: { socket },
    ids: randomIds,
    warn: (text: string) => void warnings.push(text),
  } as unknown as ComposeContext;

  removeLeftoverCopies(context);
  // The first copy meets what an earlier daemon left, and the second what the first one left.
  for (let turn = 0; turn < 2; turn += 1) {
    await onCopy(context, { target: 'blog' }, async (copy) => {
      assert.ok((await clearCopy(copy)).ok);
      assert.deepEqual(readdirSync(dirname(copy.standIns)), []);
      assert.ok(makeImmutable(join(copy.placement.data, 'stuck')));
    });
  }
  await copiesRemoved(context);

  assert.deepEqual(readdirSync(join(root, 'projects/shop/copies')), []);
  assert.equal(warnings.filter((text) => /not removed, and is now in \S+\/blog\/copies\/left/.test(text)).length, 3);
});
