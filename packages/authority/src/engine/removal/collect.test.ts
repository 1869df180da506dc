import assert from 'node:assert/strict';
import { test } from 'node:test';
import { BuildGate } from './collect.ts';

async function collectingAt(targets: number, conclusions: number): Promise<readonly number[]> {
  const gate = new BuildGate();
  const collected: number[] = [];
  for (let conclusion = 1; conclusion <= conclusions; conclusion++) {
    const collect = async (): Promise<void> => void collected.push(conclusion);
    gate.collectWhenIdle(targets, () => true, collect, assert.ifError);
    await gate.build(async () => undefined);
  }
  return collected;
}

test('a small fleet collects at every conclusion, a large one at its first and then more rarely', async () => {
  assert.deepEqual(await collectingAt(100, 3), [1, 2, 3]);
  assert.deepEqual(await collectingAt(1_000, 25), [1, 11, 21]);
});
