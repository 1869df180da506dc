import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { getPriority, setPriority } from 'node:os';
import { type TestContext, test } from 'node:test';
import { backgroundWork } from '@idunn/kernel/helper';
import { FakeTime } from '@idunn/kernel/testing';
import { canRaisePriority } from './priority.ts';
import { URGENT_MS, URGENT_NICE, urgently } from './urgent.ts';

const skip = !canRaisePriority() && 'it needs CAP_SYS_NICE';

function startProgram(t: TestContext): number {
  const child = spawn('/bin/cat');
  t.after(() => child.kill());
  backgroundWork.getStore()?.addChild(child);
  return child.pid ?? assert.fail();
}

test('urgent work gets the CPU first, for a limited time', { skip }, async (t) => {
  const time = new FakeTime();
  await urgently(time, async () => {
    const [pid, modest] = [startProgram(t), startProgram(t)];
    assert.equal(getPriority(pid), URGENT_NICE);
    setPriority(modest, 19);
    time.pass(URGENT_MS);
    assert.deepEqual([pid, startProgram(t), modest].map(getPriority), [getPriority(), getPriority(), 19]);
  });
});

test('a program that outlives urgent work loses its priority', { skip }, async (t) => {
  const time = new FakeTime();
  const pid = await urgently(time, async () => startProgram(t));
  assert.deepEqual([getPriority(pid), time.pending], [getPriority(), 0]);
});
