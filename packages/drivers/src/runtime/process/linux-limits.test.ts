import assert from 'node:assert/strict';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { findPrlimit, holdLimits } from '@idunn/system';
import { Bench, codeOf, GROUPS, must } from '../../runtime/process/testing/bench.ts';

const none = { memoryBytes: null, processes: null, openFiles: null, logBytes: 1, logFiles: 1 };
const bare = { hierarchies: [], group: null, name: 'idunn-bench/act-1', prlimit: null };

test('a limit that this machine cannot hold is refused by its name, never ignored', () => {
  for (const limit of ['memoryBytes', 'processes', 'openFiles', 'cpuMillis'] as const) {
    const outcome = holdLimits({ ...none, [limit]: 64 }, bare);
    assert.equal(codeOf(outcome), 'limit-not-enforceable');
    assert.match(outcome.ok ? '' : outcome.refusal.reason, new RegExp(limit));
  }
  const readOnly = { ...bare, hierarchies: [{ name: 'memory', mount: '/proc/self' }] };
  assert.equal(codeOf(holdLimits({ ...none, memoryBytes: 64 }, readOnly)), 'limit-not-enforceable');
});

test('without limits nothing stands before the program, and open files are held by a wrapper that execs', () => {
  assert.deepEqual(must(holdLimits(none, bare)), { groups: [], wrapper: [] });
  const prlimit = findPrlimit() ?? '/usr/bin/prlimit';
  const { wrapper } = must(holdLimits({ ...none, openFiles: 99 }, { ...bare, prlimit }));
  assert.deepEqual(wrapper, [prlimit, '--nofile=99:99', '--']);
});

test('a limit of CPU becomes the quota of the group that the program is born in', GROUPS, async (t) => {
  const bench = new Bench(t);
  const { identity } = await bench.start(bench.sleep({ limits: { ...none, logBytes: 1_000, cpuMillis: 250 } }));
  const groups = readFileSync(`/proc/${identity.pid}/cgroup`, 'utf8');
  const legacy = /^\d+:(?:\w+,)*cpu(?:,\w+)*:(.*)$/m.exec(groups)?.[1];
  const file = legacy === undefined ? `${/^0::(.*)$/m.exec(groups)?.[1]}/cpu.max` : `/cpu${legacy}/cpu.cfs_quota_us`;
  assert.equal(Number.parseInt(readFileSync(`/sys/fs/cgroup${file}`, 'utf8'), 10), 25_000);
});

test('a memory limit allows as much swap again, under both versions of control groups', (t) => {
  const mount = mkdtempSync(join(tmpdir(), 'idunn-groups-'));
  t.after(() => rmSync(mount, { recursive: true }));
  writeFileSync(join(mount, 'cgroup.controllers'), 'memory\n');
  const versions = [
    [{ ...bare, group: { hierarchy: { name: '', mount }, path: '/' } }, 'memory.swap.max', '4096'],
    [{ ...bare, hierarchies: [{ name: 'memory', mount }], name: '' }, 'memory.memsw.limit_in_bytes', '8192'],
  ] as const;
  for (const [deps, file, expected] of versions) {
    must(holdLimits({ memoryBytes: 4_096 }, deps));
    assert.ok(!existsSync(join(mount, file)), 'a kernel that does not count swap would refuse the write');
    writeFileSync(join(mount, file), 'max');
    must(holdLimits({ memoryBytes: 4_096 }, deps));
    assert.equal(readFileSync(join(mount, file), 'utf8'), expected);
  }
});
