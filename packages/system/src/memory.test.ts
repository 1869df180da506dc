import assert from 'node:assert/strict';
import { test } from 'node:test';
import { availableMemory } from './memory.ts';

const MACHINE = { '/proc/meminfo': 'MemTotal:  8000 kB\nMemFree: 10 kB\nMemAvailable:  4000 kB\n' };
const among = (files: Record<string, string>) => availableMemory((path) => ({ ...MACHINE, ...files })[path] ?? '');

test('without a limit, the memory is the machine’s', () => {
  assert.deepEqual(among({}), { availableBytes: 4_096_000, totalBytes: 8_192_000 });
});

test('the tightest group of version 2 counts, and its caches are available', () => {
  const memory = among({
    '/proc/self/mountinfo': '1 2 0:3 / /cg rw - cgroup2 cgroup2 rw\n',
    '/proc/self/cgroup': '0::/server/idunn\n',
    '/cg/server/idunn/memory.max': 'max\n',
    '/cg/server/memory.max': '1000\n',
    '/cg/server/memory.current': '900\n',
    '/cg/server/memory.stat': 'shmem 300\ninactive_file 150\nactive_file 50\n',
  });
  assert.deepEqual(memory, { availableBytes: 300, totalBytes: 1000 });
});

test('a container of version 1 sees its own group at the top of the mount', () => {
  const memory = among({
    '/proc/self/mountinfo': '1 2 0:3 / /u rw - cgroup2 cgroup2 rw\n1 2 0:4 /docker/a /m rw - cgroup cgroup rw,memory\n',
    '/proc/self/cgroup': '4:memory:/docker/a\n0::/\n',
    '/m/memory.limit_in_bytes': '1000\n',
    '/m/memory.usage_in_bytes': '1000\n',
    '/m/memory.stat': 'inactive_file 1\ntotal_inactive_file 400\n',
  });
  assert.deepEqual(memory, { availableBytes: 400, totalBytes: 1000 });
});
