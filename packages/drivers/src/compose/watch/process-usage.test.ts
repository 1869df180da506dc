import assert from 'node:assert/strict';
import { test } from 'node:test';
import { usageOfProcesses } from './process-usage.ts';

test('it sums a container’s processes, and skips one that has ended', () => {
  const files: Record<string, string> = {};
  for (const pid of [7, 8]) {
    files[`/proc/${pid}/stat`] = `${pid} (a b) S 1 7 7 0 -1 0 0 0 0 0 1 2 3 4 20 0 1 0 500${' 0'.repeat(30)}\n`;
    files[`/proc/${pid}/status`] = 'VmRSS:\t 4 kB\n';
  }
  assert.deepEqual(
    usageOfProcesses([7, 8, 9], (path) => files[path] ?? ''),
    { cpuMs: 200, memoryBytes: 8_192 },
  );
});
