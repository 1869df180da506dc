import assert from 'node:assert/strict';
import { test } from 'node:test';
import { tomlOrEmpty, valueAt } from '@idunn/config/toml';
import { withJob } from './text.ts';

const TEXT = 'target = "shop"\n\n# Mine.\n[compose]\nwebsite = "web:80"\n';
const SETTINGS = { service: 'api', schedule: '@daily', command: `echo "it's $HOME"\n\\n` };
const jobIn = (text: string): unknown => structuredClone(valueAt(tomlOrEmpty(text), ['compose', 'jobs', 'sweep']));

test('a job is written as typed, a change drops the settings that it leaves out, and a removal leaves no trace', () => {
  const added = withJob(TEXT, 'sweep', { ...SETTINGS, timeoutMs: 5_000 });
  assert.deepEqual(jobIn(added), { ...SETTINGS, timeout_ms: 5_000 });
  const changed = withJob(added, 'sweep', { ...SETTINGS, command: ['a', 'b c'] });
  assert.deepEqual(jobIn(changed), { ...SETTINGS, command: ['a', 'b c'] });
  assert.equal(withJob(changed, 'sweep', null), TEXT);
});
