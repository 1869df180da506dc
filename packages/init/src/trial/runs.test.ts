import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { TrialStart } from './model.ts';
import { runFindings } from './runs.ts';

test('a build that failed on the version of its language names the line for [tools]', () => {
  const pip = 'ERROR: Ignored: 6.0 Requires-Python >=3.12; 7.0 Requires-Python >=3.14\nNo matching distribution found';
  for (const [output, line] of [
    [`${pip} for Django==6.0`, 'python = "3.12"'],
    [`${pip} for Django==0.0`, 'Correct the recipe'],
    ['npm error notsup Required: {"node":">=22.1"}', 'node = "22"'],
    ['go: go.mod requires go >= 1.25.1 (running go 1.22)', 'go = "1.25"'],
    ['error: release version 21 not supported', 'java = "21"'],
  ] as const) {
    const runs = [{ kind: 'build', name: 'install', end: 'exited', exitCode: 1, signal: null, output }];
    assert.ok(runFindings({ seen: { runs } } as unknown as TrialStart)[0]?.remedy?.includes(line), output);
  }
});
