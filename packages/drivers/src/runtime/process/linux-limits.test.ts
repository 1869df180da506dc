import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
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
