import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { EventAnswer } from '@idunn/schemas';
import { advance, isNotable, NO_STAGE_HISTORY, passedStages } from './stages.ts';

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

test('a project takes a snapshot, and its trial gets a tick only if it was tried', () => {
  const phases = ['sealed', 'incumbent-fenced', 'write-lease-granted', 'route-published'].map((phase, atMs) => ({
    phase,
    atMs,
    note: null,
  }));
  const ticksAfter = (text: string): readonly string[] => {
    const event = { event: 'progress', step: 'trial', text, at: new Date(0).toISOString() } as EventAnswer;
    const tried = advance(NO_STAGE_HISTORY, { phases: phases.slice(0, 1), wait: null, outcome: null }, event);
    const passed = passedStages(advance(tried, { phases, wait: null, outcome: null }, null), null);
    return passed.filter((stage) => isNotable(stage, phases)).map(({ name }) => name);
  };
  assert.deepEqual(ticksAfter('copying the data'), ['build', 'rehearsal', 'snapshot', 'start']);
  assert.deepEqual(ticksAfter('not tried'), ['build', 'snapshot', 'start']);
  assert.deepEqual(ticksAfter('there is no data to protect yet'), ['build', 'start']);
});
