import assert from 'node:assert/strict';
import { mkdir, mkdtemp, readdir, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { removeUnshared } from './groups.ts';

test('a group in which a fleet with the same id runs a process keeps its empty groups too', async (t) => {
  const top = await mkdtemp(join(tmpdir(), 'idunn-groups-'));
  t.after(() => rm(top, { recursive: true }));
  for (const [name, pids] of Object.entries({ '.': '', running: '4711\n', starting: '' })) {
    await mkdir(join(top, name), { recursive: true });
    await writeFile(join(top, name, 'cgroup.procs'), pids);
  }
  removeUnshared(top);
  assert.deepEqual((await readdir(top)).toSorted(), ['cgroup.procs', 'running', 'starting']);
});
