import assert from 'node:assert/strict';
import { test } from 'node:test';
import { advance, NO_STAGE_HISTORY } from './stages.ts';

test('a replay that caused no wait still has its stage', () => {
  const stagesAfter = (note: string): readonly string[] => {
    const phases = [
      { phase: 'sealed', atMs: 1, note: null },
      { phase: 'expected-published', atMs: 2, note },
    ];
    return advance(NO_STAGE_HISTORY, { phases, wait: null, outcome: null }, null).stages.map(({ name }) => name);
  };
  assert.ok(stagesAfter('tried 2 real requests on the copy').includes('real requests'));
  assert.ok(!stagesAfter('real requests not tried: it begins with new data').includes('real requests'));
});
