import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { BUILD_NEEDS_MIB, freeBytes, requireBuildMemory } from './memory.mjs';
import { ROOT } from './root.mjs';

const MIB = 1024 * 1024;
const meminfo = (memoryMiB: number, swapMiB: number) => ({
  '/proc/meminfo': `MemFree: 1 kB\nMemAvailable:   ${memoryMiB * 1024} kB\nSwapFree:  ${swapMiB * 1024} kB\n`,
});
const reading = (files: Record<string, string | number>) => (path: string) => String(files[path] ?? '');
const freeMiB = (files: Record<string, string | number>): number => freeBytes(reading(files)) / MIB;

test('swap counts as free, and a machine without /proc is not refused', () => {
  assert.equal(freeMiB(meminfo(300, 1000)), 1300);
  assert.equal(freeMiB({}), Infinity);
});

test('a control group v2 above the process limits memory and swap, and its cached files are free', () => {
  const files = {
    ...meminfo(8000, 4000),
    '/proc/self/cgroup': '0::/a/b\n',
    '/sys/fs/cgroup/a/b/memory.max': 'max\n',
    '/sys/fs/cgroup/a/memory.max': 1000 * MIB,
    '/sys/fs/cgroup/a/memory.current': 900 * MIB,
    '/sys/fs/cgroup/a/memory.stat': `anon 5\ninactive_file ${200 * MIB}\nactive_file ${100 * MIB}\n`,
  };
  assert.equal(freeMiB(files), 4400);
  assert.equal(freeMiB({ ...files, '/sys/fs/cgroup/a/memory.swap.max': 0 }), 400);
});

test('a control group v1 limits memory and swap together, also where a container sees only its own', () => {
  const files = {
    ...meminfo(8000, 4000),
    '/proc/self/cgroup': '5:cpu:/other\n4:memory:/docker/1\n0::/\n',
    '/sys/fs/cgroup/memory/memory.limit_in_bytes': 500 * MIB,
    '/sys/fs/cgroup/memory/memory.memsw.limit_in_bytes': 600 * MIB,
    '/sys/fs/cgroup/memory/memory.memsw.usage_in_bytes': 50 * MIB,
  };
  assert.equal(freeMiB(files), 550);
});

test('a build that lacks memory names the archive, and the manual gives the same figure', () => {
  requireBuildMemory(reading(meminfo(BUILD_NEEDS_MIB, 0)));
  assert.throws(() => requireBuildMemory(reading(meminfo(400, 0))), /only 400 MiB[^]*npm run archive[^]*install\.sh/);
  assert.ok(readFileSync(join(ROOT, 'docs/guides/installing.md'), 'utf8').includes(`${BUILD_NEEDS_MIB} MiB`));
});
