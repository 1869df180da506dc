import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ResourceLimits } from '@idunn/config';
import { jobOf } from './job.ts';

const NONE = { memoryBytes: null, processes: null, openFiles: null, logBytes: 1, logFiles: 1 };
const ENFORCING = { 'os.cgroups.version': '2' };

/** The task's resources, or the code of the refusal. */
function resources(limits: Partial<ResourceLimits>, Attributes: Record<string, string>): unknown {
  const node = { ID: 'n', Name: 'web1', NodePool: 'p', Status: 'ready', SchedulingEligibility: 'eligible', Attributes };
  const job = jobOf({ id: 'j', target: 't', node, argv: ['/bin/x'], user: null, limits: { ...NONE, ...limits } });
  if (!job.ok) return job.refusal.code;
  return (job.value as { TaskGroups: [{ Tasks: [{ Resources: unknown }] }] }).TaskGroups[0].Tasks[0].Resources;
}

test('limits become resources', () => {
  assert.deepEqual(resources({ memoryBytes: 200_000_000 }, ENFORCING), { MemoryMB: 191, CPU: 100 });
  assert.deepEqual(resources({ memoryBytes: 2 ** 30, cpuMillis: 2_000 }, ENFORCING), { MemoryMB: 1_024, Cores: 2 });
});

test('no limit is ignored, and none is enforced that the binding does not set', () => {
  assert.equal(resources({ memoryBytes: 2 ** 30 }, {}), 'limit-not-enforceable');
  assert.equal(resources({ cpuMillis: 1_000 }, {}), 'limit-not-enforceable');
  assert.equal(resources({}, ENFORCING), 'nomad-memory-unset');
  assert.deepEqual(resources({}, {}), { MemoryMB: 128, CPU: 100 });
});
